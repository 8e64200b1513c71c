// The table component of all views of the explorer. If the columns do not fit side by side, as on a
// phone, it switches to a stacked layout, in which each row is a block of labelled cells.
import { type ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Empty } from "./states.js";

/** A column's heading, and how to render its cell in each row. */
export interface Column<Row> {
  name: string;
  cell: (row: Row) => ComponentChildren;
  /** Right-aligns the column, which suits numbers. */
  align?: "right";
  /** Marks a column of long text, which wraps and gets a whole line in the stacked layout. */
  wide?: boolean;
}

interface TableProps<Row> {
  /** The table's name for screen readers. */
  label: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  /** Returns the key by which Preact identifies a row. The default is the row's index. */
  keyOf?: (row: Row) => string;
  empty?: ComponentChildren;
}

/**
 * Returns a ref for the element around a table. When the table is wider than that element, the hook
 * sets `data-stacked` on the element, and the stylesheet switches to the stacked layout. That way
 * nothing is cut off or scrolls out of sight.
 *
 * The normal layout is tried again only when the element's width changes. Trying it whenever the
 * rows change would make a live table flicker.
 */
function useStackOnOverflow() {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = frame.current!;
    let [width, request] = [0, 0];
    const fit = () => {
      if (element.clientWidth !== width) element.removeAttribute("data-stacked");
      width = element.clientWidth;
      if (element.firstElementChild!.clientWidth > width + 1)
        element.setAttribute("data-stacked", "");
    };
    // A `ResizeObserver` must not resize its targets in its callback, so wait for the next frame.
    const observer = new ResizeObserver(() => (request = requestAnimationFrame(fit)));
    observer.observe(element);
    observer.observe(element.firstElementChild!);
    fit();
    return () => {
      observer.disconnect();
      cancelAnimationFrame(request);
    };
  }, []);
  return frame;
}

/** Renders the table itself. A cell's `data-name` is its label in the stacked layout. */
function NonEmptyTable<Row>({ label, columns, rows, keyOf }: TableProps<Row>) {
  return (
    <div class="table" ref={useStackOnOverflow()}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ name, align }) => (
              <th scope="col" class={align}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={keyOf?.(row) ?? index}>
              {columns.map(({ name, cell, align, wide }) => (
                <td data-name={name} class={wide ? "wide" : align}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Table<Row>(props: TableProps<Row>) {
  return props.rows.length > 0 ? (
    <NonEmptyTable key={props.label} {...props} />
  ) : (
    <Empty>{props.empty ?? "Nothing is here yet."}</Empty>
  );
}
