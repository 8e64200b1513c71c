import { type SyntheticEvent, useEffect, useState } from "react";
import type { User } from "./generated/Chat.js";
import { optimistic, useAnswerState } from "./generated/smt-client/react.js";
import { chat, me } from "./session.js";

/** Drafts have negative ids, which no stored message has. */
let draftId = 0n;

export function Composer({
  channel,
  author,
  setTyping,
}: {
  channel: string;
  author: User;
  setTyping(isTyping: boolean): void;
}) {
  const [text, setText] = useState("");
  const [error, setError] = useState<Error>();
  const { value: typing = [] } = useAnswerState(chat.typing(channel));
  const others = typing.filter(({ address }) => address !== me).map(({ name }) => name);

  useEffect(() => {
    setTyping(text !== "");
    const timer = setTimeout(() => setTyping(false), 5000);
    return () => clearTimeout(timer);
  }, [text, setTyping]);

  async function send(event: SyntheticEvent) {
    event.preventDefault();
    setText("");
    setError(undefined);
    try {
      const draft = { id: --draftId, channel, author, text, time: BigInt(Date.now()) };
      await optimistic(
        chat.post(channel, text),
        (range) => chat.messages(channel, range),
        (items) => [draft, ...items],
      );
    } catch (error) {
      setError(error as Error);
      setText((typed) => typed || text);
    }
  }

  return (
    <form id="composer" onSubmit={send}>
      <input
        aria-label="Message"
        placeholder={`Message #${channel}`}
        value={text}
        onChange={(event) => setText(event.target.value)}
        autoFocus
        required
      />
      <button>Send</button>
      <small role={error ? "alert" : "status"}>
        {error?.message ??
          (others.length > 0 && `${others.join(", ")} ${others.length > 1 ? "are" : "is"} typing…`)}
      </small>
    </form>
  );
}
