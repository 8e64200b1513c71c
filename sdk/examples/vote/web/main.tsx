import { useState } from "react";
import { createRoot } from "react-dom/client";
import { card, prove } from "./ballot.js";
import { useAnswerState } from "./generated/smt-client/react.js";
import type { Poll } from "./generated/Vote.js";
import { anonymously, vote } from "./session.js";

function App() {
  const { value: polls = [] } = useAnswerState(vote.polls());
  return (
    <>
      <h1>Anonymous polls</h1>
      <section>
        <h2>Your card</h2>
        <code id="card">{card}</code>
        <small>
          Give it to whoever opens a poll. Your ballot proves that you hold one of the poll's cards,
          but not which.
        </small>
      </section>
      {polls.map((poll, number) => <PollView key={number} poll={poll} number={number} />).reverse()}
      <NewPoll />
    </>
  );
}

function PollView({ poll, number }: { poll: Poll; number: number }) {
  const { value: cards } = useAnswerState(vote.members(number));
  const [status, setStatus] = useState("You may vote once.");
  const [isBusy, setBusy] = useState(false);
  if (!cards) return null;
  const isMember = cards.includes(card);

  const cast = async (isYes: boolean) => {
    setBusy(true);
    setStatus("Proving that you are a member…");
    try {
      const { nullifier, proof } = await prove(poll, cards, isYes);
      await anonymously().cast(number, isYes, nullifier, proof);
      setStatus("Your ballot is counted.");
    } catch (error) {
      setStatus((error as Error).message);
    }
    setBusy(false);
  };
  const choice = (label: string, isYes: boolean, count: number) => (
    <div className="choice">
      {isMember ? (
        <button disabled={isBusy} onClick={() => cast(isYes)}>
          {label}
        </button>
      ) : (
        label
      )}
      <progress aria-label={label} value={count} max={cards.length} />
      <b>{count}</b>
    </div>
  );

  return (
    <section>
      <h2>{poll.question}</h2>
      {choice("Yes", true, poll.yes)}
      {choice("No", false, poll.no)}
      <p role="status">{isMember ? status : "You are not a member."}</p>
      <details>
        <summary>
          {poll.yes + poll.no} of {cards.length} members have voted
        </summary>
        {cards.map((member, index) => (
          <p key={index}>
            <code>{member}</code>
          </p>
        ))}
      </details>
    </section>
  );
}

function NewPoll() {
  const [question, setQuestion] = useState("");
  const [cards, setCards] = useState(`${card}\n`);
  const [error, setError] = useState<Error>();

  async function open() {
    await vote.openPoll(question, [...new Set(cards.match(/\S+/g))]);
    setQuestion("");
    setError(undefined);
  }

  return (
    <form action={() => open().catch(setError)}>
      <h2>A new poll</h2>
      <label>
        Question
        <input required value={question} onChange={({ target }) => setQuestion(target.value)} />
      </label>
      <label>
        The members' cards, one in each line
        <textarea rows={4} value={cards} onChange={({ target }) => setCards(target.value)} />
      </label>
      {error && <p role="alert">{error.message}</p>}
      <button>Open the poll</button>
    </form>
  );
}

createRoot(document.getElementById("root")!).render(<App />);
