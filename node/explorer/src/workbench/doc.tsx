import { foreign } from "../ui.js";

/** A program's doc comment. A stranger wrote it, so code spans are the only Markdown that is rendered. */
export const Doc = ({ text }: { text: string }) => (
  <bdi class="foreign">
    {foreign(text.trim())
      .split(/`([^`]+)`/)
      .map((part, place) => (place % 2 === 1 ? <code>{part}</code> : part))}
  </bdi>
);
