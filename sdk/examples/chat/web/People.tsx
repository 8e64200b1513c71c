import { useState } from "react";
import type { User } from "./generated/Chat.js";
import { useAnswerState } from "./generated/smt-client/react.js";
import { chat, me } from "./session.js";

export function Avatar({ user }: { user: User }) {
  const background = `oklch(55% 0.15 ${parseInt(user.address.slice(-6), 36) % 360})`;
  return (
    <span className="avatar" style={{ background }} title={user.address} aria-hidden>
      {[...user.name][0]?.toUpperCase()}
    </span>
  );
}

export function Online() {
  const { value: online = [] } = useAnswerState(chat.online());
  return (
    <>
      <h2>Online · {online.length}</h2>
      <ul id="online">
        {online.map((user) => (
          <li key={user.address}>
            <Avatar user={user} />
            {user.name}
          </li>
        ))}
      </ul>
    </>
  );
}

export function Invite({ channel }: { channel: string }) {
  const { value: online = [] } = useAnswerState(chat.online());
  const [note, setNote] = useState("");
  const invite = (user: string) =>
    chat.invite(channel, user).then(
      () => setNote("Invited"),
      (error) => setNote(error.message),
    );
  return (
    <>
      <small role="status">{note}</small>
      <select aria-label="Invite" value="" onChange={(event) => invite(event.target.value)}>
        <option value="">Invite…</option>
        {online.map(
          ({ address, name }) =>
            address !== me && (
              <option key={address} value={address}>
                {name} ({address.slice(-6)})
              </option>
            ),
        )}
      </select>
    </>
  );
}
