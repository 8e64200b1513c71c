import { useState } from "react";
import { type Card, Cards, type Move, type Suit } from "./generated/Cards.js";
import { useAnswerState } from "./generated/smt-client/react.js";
import { connection, key, me } from "./session.js";

const SUITS = ["Clubs", "Diamonds", "Hearts", "Spades"] as const;
const SIGNS = { Clubs: "♣", Diamonds: "♦", Hearts: "♥", Spades: "♠", unknown: "?" };
const RANKS = "A 2 3 4 5 6 7 8 9 10 J Q K".split(" ");

export const NameInput = () => (
  <input name="name" aria-label="Your name" placeholder="Your name" maxLength={16} required />
);

export function Table({
  address,
  attempt,
}: {
  address: string;
  attempt(call: Promise<unknown>): Promise<void>;
}) {
  const [table] = useState(() => new Cards(connection, address, key));
  const { value: view, error } = useAnswerState(table.view());
  const { value: hand = [] } = useAnswerState(table.myHand());
  /** The suit of an eight that waits for its wish. */
  const [eight, setEight] = useState<Suit>();
  if (!view) return <p>{error?.message ?? "Loading…"}</p>;

  const { stage, seats } = view;
  const mySeat = seats.findIndex(({ user }) => user === me);
  const round = stage.tag === "Playing" ? stage.value : undefined;
  const isMyTurn = round?.turn === mySeat;
  const fits = ({ suit, rank }: Card) =>
    isMyTurn && (suit === round.suit || rank === round.top.rank || rank === 8);
  const choose = (card: Card) =>
    card.rank === 8 ? setEight(card.suit) : play({ tag: "Play", value: { card } });

  function play(move: Move) {
    setEight(undefined);
    attempt(table.play(move));
  }

  return (
    <>
      <div className="row">
        {seats.map(({ user, name, cards }, seat) => (
          <div className="panel" key={user} aria-current={seat === round?.turn}>
            <b>
              {name}
              {user === me && " (you)"}
            </b>
            <small>
              {cards} {cards === 1 ? "card" : "cards"}
            </small>
          </div>
        ))}
      </div>
      {round && (
        <div className="row">
          <button className="card back" disabled={!isMyTurn} onClick={() => play({ tag: "Draw" })}>
            Draw
          </button>
          <Face card={round.top} />
        </div>
      )}
      <h2 id="stage" aria-live="polite">
        {stage.tag === "Waiting" && `Waiting for ${stage.value.freeSeats} more`}
        {round &&
          `${isMyTurn ? "Your" : `${seats[round.turn].name}'s`} turn · ${SIGNS[round.suit]} ${round.suit}`}
        {stage.tag === "Over" && `${seats[stage.value.winner].name} wins!`}
      </h2>
      {stage.tag === "Waiting" && mySeat < 0 && (
        <form className="row" action={(form) => attempt(table.sit(String(form.get("name"))))}>
          <NameInput />
          <button>Sit down</button>
        </form>
      )}
      {eight && (
        <div className="row" id="wishes">
          {SUITS.map((wish) => (
            <button key={wish} onClick={() => play({ tag: "Eight", value: { of: eight, wish } })}>
              {SIGNS[wish]} {wish}
            </button>
          ))}
        </div>
      )}
      <div className="row" id="hand">
        {hand.map((card) => (
          <Face
            key={card.suit + card.rank}
            card={card}
            onClick={fits(card) ? () => choose(card) : undefined}
          />
        ))}
      </div>
      <footer className="row">
        <a href="#">Back to the lobby</a>
        {mySeat === 0 && <button onClick={() => attempt(table.close())}>Close the table</button>}
      </footer>
    </>
  );
}

function Face({ card: { suit, rank }, onClick }: { card: Card; onClick?: () => void }) {
  return (
    <button
      className={`card ${suit}`}
      aria-label={`${RANKS[rank - 1]} of ${suit}`}
      disabled={!onClick}
      onClick={onClick}
    >
      {RANKS[rank - 1]}
      <span>{SIGNS[suit]}</span>
    </button>
  );
}
