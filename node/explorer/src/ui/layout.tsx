// The components that lay out the explorer's views: pages, cards, columns, tiles with key figures,
// and lists of labelled values.
import { type ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface PageProps {
  title: ComponentChildren;
  /** A line above the title with the kind of page, such as "Shared object", or a parent link. */
  kind?: ComponentChildren;
  subtitle?: ComponentChildren;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** Renders a whole view below its heading, and copies the title to the browser's tab. */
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
  /** Badges, links and small buttons to show beside the title. */
  actions?: ComponentChildren;
  /** Removes the padding around the content, so that a table reaches the card's edges. */
  flush?: boolean;
  id?: string;
  children?: ComponentChildren;
}

/** Renders a boxed section of a page. `note` and `actions` appear only if there is a title. */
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

/**
 * Renders two columns on a wide screen, and one on a narrow screen. `wide` selects the column that
 * gets more room. To put several cards into one column, wrap them in `<div class="stack">`.
 */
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

export const Stats = ({ children }: { children: ComponentChildren }) => (
  <div class="stats">{children}</div>
);

/** Renders a tile with a key figure, such as a balance. Given a URL `to`, the tile is a link. */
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

/** Renders pairs of a label and a value, except pairs whose value is `undefined` or `false`. */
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
