import { type ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Empty } from "./states.js";

export interface Column<Row> {
  name: string;
  cell: (row: Row) => ComponentChildren;
  /** Numbers go to the right. */
  align?: "right";
  /** Long text: it wraps, and gets a whole line on a phone. */
  wide?: boolean;
}

interface TableProps<Row> {
  /** Its name for screen readers. */
  label: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  keyOf?: (row: Row) => string;
  empty?: ComponentChildren;
}

/**
 * Turns the rows of a table into blocks if its columns do not fit, so that nothing is cut off or scrolls out of sight.
 * New rows never turn it back, because a live table would flicker. A new width does.
 */
function useFit() {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = frame.current!;
    let [width, request] = [0, 0];
    const fit = () => {
      if (element.clientWidth !== width) element.removeAttribute("data-stacked");
      width = element.clientWidth;
      if (element.firstElementChild!.clientWidth > width + 1)
        element.setAttribute("data-stacked", "");
    };
    // An observer must not resize what it observes within the same frame.
    const observer = new ResizeObserver(() => (request = requestAnimationFrame(fit)));
    observer.observe(element);
    observer.observe(element.firstElementChild!);
    fit();
    return () => {
      observer.disconnect();
      cancelAnimationFrame(request);
    };
  }, []);
  return frame;
}

function Rows<Row>({ label, columns, rows, keyOf }: TableProps<Row>) {
  return (
    <div class="table" ref={useFit()}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ name, align }) => (
              <th scope="col" class={align}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={keyOf?.(row) ?? index}>
              {columns.map(({ name, cell, align, wide }) => (
                <td data-name={name} class={wide ? "wide" : align}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Table<Row>(props: TableProps<Row>) {
  return props.rows.length > 0 ? (
    <Rows key={props.label} {...props} />
  ) : (
    <Empty>{props.empty ?? "Nothing is here yet."}</Empty>
  );
}
