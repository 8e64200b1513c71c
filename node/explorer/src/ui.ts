// Re-exports the shared components and formatting helpers from which all views are built, and loads
// their styles. `ui/theme.css` defines the colours and what each colour means.
import "./ui/theme.css";
import "./ui/controls.css";
import "./ui/layout.css";
import "./ui/table.css";
import "./ui/values.css";
import "./ui/states.css";

export { Chart } from "./ui/chart.js";
export { Command, Copy, Field, Icon, Tabs, useAction } from "./ui/controls.js";
export { download } from "./ui/download.js";
export {
  counted,
  duration,
  foreign,
  grouped,
  hashOf,
  isObject,
  memo,
  rate,
  size,
} from "./ui/format.js";
export { Card, Columns, Facts, Page, Stat, Stats } from "./ui/layout.js";
export { moneyText, parseMoney } from "./ui/money.js";
export { Pager, useCursors, useSlice } from "./ui/pager.js";
export { hasViewingKey, href, useRoute } from "./ui/route.js";
export { Badge, Empty, Loading, Meter, Notice, Reported, type Tone, Trouble } from "./ui/states.js";
export { type Column, Table } from "./ui/table.js";
export { Ago, Duration, Time, useNow } from "./ui/time.js";
export {
  Address,
  Amount,
  Foreign,
  Id,
  LinksContext,
  Money,
  NetworkContext,
  useCurrency,
} from "./ui/values.js";
