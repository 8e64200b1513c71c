import { StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import { Composer } from "./Composer.js";
import { useAnswerState, usePresence } from "./generated/smt-client/react.js";
import { Messages } from "./Messages.js";
import { Invite } from "./People.js";
import { chat, me } from "./session.js";
import { Sidebar } from "./Sidebar.js";

function App() {
  const [{ channel, isPrivate }, setPlace] = useState({ channel: "general", isPrivate: false });
  const [isTyping, setTyping] = useState(false);
  const [isMenuOpen, setMenuOpen] = useState(false);
  const user = useAnswerState(chat.me()).value ?? { address: me, name: "" };
  usePresence(chat.presence, { typingIn: isTyping ? channel : null });

  function open(channel: string, isPrivate: boolean) {
    setPlace({ channel, isPrivate });
    setMenuOpen(false);
  }

  return (
    <>
      <Sidebar user={user} current={channel} open={open} isOpen={isMenuOpen} />
      <main key={channel} onClickCapture={() => setMenuOpen(false)}>
        <header>
          <button id="menu" aria-label="Channels" onClick={() => setMenuOpen(true)}>
            ☰
          </button>
          <h2>
            # {channel} {isPrivate && <small>private</small>}
          </h2>
          {isPrivate && <Invite channel={channel} />}
        </header>
        <Messages channel={channel} />
        <Composer channel={channel} author={user} setTyping={setTyping} />
      </main>
    </>
  );
}

createRoot(document.getElementById("root")!).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
