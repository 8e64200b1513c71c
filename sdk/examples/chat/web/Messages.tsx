import { memo, useEffect, useLayoutEffect, useRef, useState } from "react";
import type { Message } from "./generated/Chat.js";
import { usePages } from "./generated/smt-client/react.js";
import { Avatar } from "./People.js";
import { chat } from "./session.js";

const PAGE = 100;
/** The document has at most this many messages, however far the user scrolls. */
const SHOWN = 3 * PAGE;
/** Pixels from an end of the list at which the next messages are added. */
const MARGIN = 600;
const clock = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

export function Messages({ channel }: { channel: string }) {
  const { items, more, hasMore, isLoading, error } = usePages(
    (range) => chat.messages(channel, range),
    { size: PAGE },
  );
  const [skipped, setSkipped] = useState(0);
  const list = useRef<HTMLOListElement>(null);
  const anchor = useRef<{ row: Element; y: number }>(null);
  const hasOlder = items.length > skipped + SHOWN;

  function fill() {
    // The list grows upwards, so `scrollTop` is 0 at the newest message, and negative above it.
    const { scrollTop, scrollHeight, clientHeight } = list.current!;
    const isNearTop = scrollHeight - clientHeight + scrollTop < MARGIN;
    if (isNearTop && hasOlder) shift(PAGE);
    else if (isNearTop && hasMore && !isLoading) more();
    else if (-scrollTop < MARGIN && skipped > 0) shift(-PAGE);
  }
  useEffect(fill);

  /** Exchanges messages at both ends, and keeps one in the middle where it is on the screen. */
  function shift(by: number) {
    const row = list.current!.children[SHOWN / 2];
    anchor.current = row ? { row, y: row.getBoundingClientRect().y } : null;
    setSkipped(skipped + by);
  }
  useLayoutEffect(() => {
    if (anchor.current)
      list.current!.scrollBy(0, anchor.current.row.getBoundingClientRect().y - anchor.current.y);
  }, [skipped]);

  function jump() {
    anchor.current = null;
    list.current!.scrollTop = 0;
    setSkipped(0);
  }

  return (
    <ol id="messages" ref={list} onScroll={fill} tabIndex={0} aria-label="Messages">
      {skipped > 0 && (
        <li id="jump">
          <button onClick={jump}>Jump to the newest</button>
        </li>
      )}
      {error && <li role="alert">{error.message}</li>}
      {items.slice(skipped, skipped + SHOWN).map((message) => (
        <Row key={message.id} message={message} />
      ))}
      {!error && !hasMore && !hasOlder && !isLoading && (
        <li className="quiet">This is the beginning of #{channel}.</li>
      )}
    </ol>
  );
}

const Row = memo(({ message: { id, author, text, time } }: { message: Message }) => (
  <li className={id < 0 ? "pending" : ""}>
    <Avatar user={author} />
    <div>
      <b>{author.name}</b> <time>{clock.format(Number(time))}</time>
      <p>{text}</p>
    </div>
  </li>
));
