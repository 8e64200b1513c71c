import { type ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface PageProps {
  title: ComponentChildren;
  /** Above the title: what this is, or a link to what it belongs to. */
  kind?: ComponentChildren;
  subtitle?: ComponentChildren;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** A whole view. Its title also names the browser's tab. */
export function Page({ title, kind, subtitle, actions, children }: PageProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    const name = `${heading.current?.textContent} · smt-node`;
    if (document.title !== name) document.title = name;
  }, [title]);
  return (
    <main>
      <div class="page-head">
        <div>
          {kind && <div class="kind">{kind}</div>}
          <h1 ref={heading}>{title}</h1>
          {subtitle && <div class="subtitle">{subtitle}</div>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {children}
    </main>
  );
}

interface CardProps {
  title?: ComponentChildren;
  /** A sentence below the title. */
  note?: ComponentChildren;
  /** Beside the title: marks, links and small buttons. */
  actions?: ComponentChildren;
  /** The content reaches the edges, as a table should. */
  flush?: boolean;
  id?: string;
  children?: ComponentChildren;
}

export const Card = ({ title, note, actions, flush, id, children }: CardProps) => (
  <section class="card" id={id}>
    {title && (
      <div class="card-head">
        <h2>{title}</h2>
        {actions && <div class="row">{actions}</div>}
        {note && <p>{note}</p>}
      </div>
    )}
    <div class={flush ? "card-body flush" : "card-body"}>{children}</div>
  </section>
);

/** Two columns on a wide screen, one on a narrow one. Put several cards into one column with `<div class="stack">`. */
export const Columns = ({
  wide,
  children,
}: {
  wide?: "left" | "right";
  children: ComponentChildren;
}) => (
  <div class="columns" data-wide={wide}>
    {children}
  </div>
);

/** A row of `Stat`s. */
export const Stats = ({ children }: { children: ComponentChildren }) => (
  <div class="stats">{children}</div>
);

/** A key figure. With `to` (see `href`), all of it is a link. */
export function Stat({
  label,
  note,
  to,
  id,
  children,
}: {
  label: ComponentChildren;
  note?: ComponentChildren;
  to?: string;
  id?: string;
  children: ComponentChildren;
}) {
  const content = (
    <>
      <div class="stat-label">{label}</div>
      <div class="stat-value">{children}</div>
      {note && <div class="stat-note">{note}</div>}
    </>
  );
  return to ? (
    <a class="stat" id={id} href={to}>
      {content}
    </a>
  ) : (
    <div class="stat" id={id}>
      {content}
    </div>
  );
}

/** Names and their values. Those without a value are left out. */
export const Facts = ({ of }: { of: [string, ComponentChildren][] }) => (
  <dl class="facts">
    {of
      .filter(([, value]) => value !== undefined && value !== false)
      .map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
  </dl>
);
