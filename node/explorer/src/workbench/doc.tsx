// Shows the doc comments of a program and its methods on the explorer's page for a shared object.
import { foreign } from "../ui.js";

/**
 * Renders a doc comment. The text is untrusted, so `foreign` replaces its invisible control
 * characters, and code spans are the only Markdown that is interpreted. After the split, the parts
 * at odd indexes are the code spans.
 */
export const Doc = ({ text }: { text: string }) => (
  <bdi class="foreign">
    {foreign(text.trim())
      .split(/`([^`]+)`/)
      .map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part))}
  </bdi>
);
