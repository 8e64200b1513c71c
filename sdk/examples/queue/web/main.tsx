import { useState } from "react";
import { createRoot } from "react-dom/client";
import type { Stage } from "./generated/Queue.js";
import { useAnswerState, usePages } from "./generated/smt-client/react.js";
import { me, queue } from "./session.js";

function App() {
  const [error, setError] = useState<Error>();
  const attempt = (call: Promise<unknown>) => call.then(() => setError(undefined), setError);
  const submit = (form: FormData) =>
    attempt(queue.submit(new TextEncoder().encode(String(form.get("payload"))), 0));
  return (
    <>
      <h1>Queue</h1>
      <Figures />
      <form action={submit}>
        <input
          name="payload"
          aria-label="Payload"
          placeholder="The payload of a new job"
          autoComplete="off"
        />
        <button>Submit</button>
      </form>
      {error && <p role="alert">{error.message}</p>}
      <Jobs title="Dead letters" query={(range) => queue.deadLetters(range)} attempt={attempt} />
      <Jobs title="Newest jobs" query={(range) => queue.jobs(range)} attempt={attempt} />
      <small>This tab signs as {me}</small>
    </>
  );
}

function Figures() {
  const { value: counts } = useAnswerState(queue.counts());
  const { value: lag } = useAnswerState(queue.lag());
  const figures = {
    Open: counts?.open,
    Done: counts?.done,
    Dead: counts?.dead,
    Attempts: counts?.leases,
    Lag: `${lag ?? 0} s`,
  };
  return (
    <dl>
      {Object.entries(figures).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd id={name}>{value?.toLocaleString() ?? "…"}</dd>
        </div>
      ))}
    </dl>
  );
}

function Jobs({
  title,
  query,
  attempt,
}: {
  title: string;
  query: typeof queue.jobs;
  attempt(call: Promise<unknown>): void;
}) {
  const { items, more, hasMore, error } = usePages(query, { size: 10 });
  return (
    <section>
      <h2>{title}</h2>
      {error ? <p role="alert">{error.message}</p> : items.length === 0 && <small>None.</small>}
      <ul>
        {items.map(({ id, stage, attempts, bytes }) => (
          <li key={id}>
            <b>#{id}</b>
            <mark className={stage.tag}>{stage.tag}</mark>
            <code>{detail(stage)}</code>
            <small>
              {bytes.toLocaleString()} bytes{attempts > 1 && `, ${attempts} attempts`}
            </small>
            {stage.tag === "Dead" && (
              <button onClick={() => attempt(queue.retry(id))}>Retry</button>
            )}
            {stage.tag === "Dead" && (
              <button onClick={() => attempt(queue.discard(id))}>Discard</button>
            )}
          </li>
        ))}
      </ul>
      {hasMore && <button onClick={more}>Show more</button>}
    </section>
  );
}

function detail(stage: Stage) {
  if (stage.tag === "Leased") return stage.value.worker;
  if (stage.tag === "Done") return new TextDecoder().decode(stage.value.result);
  if (stage.tag === "Dead") return stage.value.error;
}

createRoot(document.getElementById("root")!).render(<App />);
