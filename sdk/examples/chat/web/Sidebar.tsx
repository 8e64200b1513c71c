import { useState } from "react";
import type { User } from "./generated/Chat.js";
import { usePages } from "./generated/smt-client/react.js";
import { Online } from "./People.js";
import { chat } from "./session.js";

interface Props {
  user: User;
  current: string;
  isOpen: boolean;
  open(channel: string, isPrivate: boolean): void;
}

export function Sidebar({ user, current, isOpen, open }: Props) {
  const [prefix, setPrefix] = useState("");
  const [error, setError] = useState<Error>();
  const lists = [
    {
      title: "Channels",
      isPrivate: false,
      ...usePages((range) => chat.channels(prefix, range), { size: 20 }),
    },
    {
      title: "Private",
      isPrivate: true,
      ...usePages((range) => chat.privateChannels(prefix, range), { size: 20 }),
    },
  ];
  const isNew = prefix !== "" && lists.every(({ items }) => !items.includes(prefix));

  function search(text: string) {
    setPrefix(text.toLowerCase().replaceAll(" ", "-"));
    setError(undefined);
  }

  function choose(channel: string, isPrivate: boolean) {
    search("");
    open(channel, isPrivate);
  }

  const create = (isPrivate: boolean) =>
    chat.createChannel(prefix, isPrivate).then(() => choose(prefix, isPrivate), setError);
  const rename = (form: FormData) => chat.setName(String(form.get("name"))).catch(setError);

  return (
    <nav className={isOpen ? "open" : ""}>
      <h1>Chat</h1>
      <input
        aria-label="Channel name"
        placeholder="Find or create a channel"
        maxLength={32}
        value={prefix}
        onChange={(event) => search(event.target.value)}
      />
      {error && <p role="alert">{error.message}</p>}
      {lists.map(({ title, isPrivate, items, hasMore, more }) => (
        <section key={title} hidden={items.length === 0 && !isNew}>
          <h2>{title}</h2>
          <ul aria-label={title}>
            {items.map((name) => (
              <li key={name}>
                <button aria-current={name === current} onClick={() => choose(name, isPrivate)}>
                  # {name}
                </button>
              </li>
            ))}
            {hasMore && (
              <li>
                <button className="quiet" onClick={more}>
                  Show more
                </button>
              </li>
            )}
            {isNew && (
              <li>
                <button className="quiet" onClick={() => create(isPrivate)}>
                  + Create {prefix}
                </button>
              </li>
            )}
          </ul>
        </section>
      ))}
      <Online />
      <form action={rename}>
        <label>
          <small>Your name (Enter saves it)</small>
          <input key={user.name} name="name" defaultValue={user.name} maxLength={24} required />
        </label>
      </form>
    </nav>
  );
}
