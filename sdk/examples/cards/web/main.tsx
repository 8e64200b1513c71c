import { useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { useAnswerState } from "./generated/smt-client/react.js";
import { lobby, me } from "./session.js";
import { NameInput, Table } from "./Table.js";

function App() {
  const { value: tables } = useAnswerState(lobby.tables());
  const [hash, setHash] = useState(location.hash);
  const [error, setError] = useState<Error>();
  useEffect(() => void (onhashchange = () => setHash(location.hash)), []);

  const attempt = (call: Promise<unknown>) => call.then(() => setError(undefined), setError);
  const open = async (form: FormData) =>
    (location.hash = await lobby.openTable(String(form.get("name")), Number(form.get("seats"))));
  // A link can name any object, so follow it only to a table that the lobby lists.
  const current = tables?.find(({ table }) => `#${table}` === hash)?.table;

  return (
    <>
      <h1>Crazy Eights</h1>
      {error && <p role="alert">{error.message}</p>}
      {current ? (
        <Table key={current} address={current} attempt={attempt} />
      ) : (
        <>
          <p>Match the suit or the rank. Eights are wild. The first empty hand wins.</p>
          <form className="row" action={(form) => attempt(open(form))}>
            <NameInput />
            <select name="seats" aria-label="Seats">
              {[2, 3, 4, 5].map((seats) => (
                <option key={seats} value={seats}>
                  {seats} seats
                </option>
              ))}
            </select>
            <button>Open a table</button>
          </form>
          <div className="row">
            {tables?.length === 0 && <small>No table is open.</small>}
            {tables?.map(({ table, host, name, freeSeats }) => (
              <a className="panel" key={table} href={`#${table}`}>
                <b>{host === me ? "Your" : `${name}'s`} table</b>
                <small>{freeSeats > 0 ? `Room for ${freeSeats} more` : "Full"}</small>
              </a>
            ))}
          </div>
        </>
      )}
    </>
  );
}

createRoot(document.getElementById("root")!).render(<App />);
