// The table of an account's past payments, on the account page and in the wallet. The browser does
// not verify this list. In this file, `address` is always the account whose payments are listed.
import { useContext } from "preact/hooks";
import { replyId } from "../../../../sdk/typescript/src/outcome.js";
import { useReply } from "../net.js";
import { type History } from "../rpc.js";
import {
  Address,
  Amount,
  Badge,
  Card,
  type Column,
  Foreign,
  foreign,
  hashOf,
  Id,
  isObject,
  LinksContext,
  Money,
  Pager,
  Reported,
  Table,
  Time,
  Trouble,
  useCursors,
} from "../ui.js";
import { type Description } from "../workbench/description.js";
import { callOf, Memo, useDescriptions } from "./call.js";
import { endingOf } from "./ending.js";

/** One row of the table: a payment, a refund from an object, or an epoch's collected fees. */
type Entry = History["entries"][number];

/**
 * Renders the first cell of a row. A payment that a key has signed gets a link to its page.
 * Collected fees, refunds and payments by objects have no page, so they get a label.
 */
function nameOf(
  { id, direction, counterparty, collected, returned, adjusted, epoch = "" }: Entry,
  address: string,
) {
  if (collected)
    return (
      <>
        fees and gas of epoch <Amount of={epoch} />
      </>
    );
  if (adjusted) return "adjusted by a restart";
  if (returned) return "returned";
  return isObject(direction === "out" ? address : counterparty) ? (
    "by an object"
  ) : (
    <Id of={id} to="payment" />
  );
}

const payeeOf = ({ direction, counterparty }: Entry, address: string) =>
  direction === "out" ? counterparty : address;

/**
 * Renders a badge with the payment's stage, or "refused" if `page` also contains an object's
 * refusal of this payment. The refusal is a separate, later entry, so it is missed if it falls on
 * another page.
 */
function stageOf({ id, stage }: Entry, page: Entry[]) {
  // `replyId` derives the id of the object's reply from the payment's id. It throws on invalid hex,
  // so `hashOf` first checks the id that the node has sent.
  const isRefused = page.some(
    (other) => other.refusal && hashOf(id) === id && other.id === replyId(id),
  );
  return isRefused ? <Badge tone="bad">refused</Badge> : <Badge>{foreign(stage)}</Badge>;
}

function memoOf({ memo, refusal }: Entry, payee: string, description?: Description) {
  if (refusal)
    return (
      <span class="trouble">
        <Foreign text={refusal.text ? `${refusal.kind}: ${refusal.text}` : refusal.kind} />
      </span>
    );
  return memo ? <Memo hex={memo} payee={payee} description={description} /> : null;
}

/**
 * Returns the table's columns for the entries in `page`. If a payee is an object, `describe`
 * returns its interface description, with which a memo that encodes a call is decoded.
 */
const columnsOf = (
  address: string,
  page: Entry[],
  describe: (payee: string) => Description | undefined,
): Column<Entry>[] => [
  { name: "Payment", cell: (entry) => nameOf(entry, address) },
  { name: "Date", cell: ({ time }) => <Time us={Date.parse(time) * 1000} /> },
  { name: "From or to", cell: ({ counterparty }) => <Address of={counterparty} /> },
  {
    name: "Amount",
    align: "right",
    cell: ({ direction, amount, fee }) => (
      <>
        <b>
          <Money of={amount} sign={amount === "0" ? undefined : direction === "out" ? "−" : "+"} />
        </b>
        {fee && (
          <small class="quiet">
            {" "}
            and a fee of <Money of={fee} />
          </small>
        )}
      </>
    ),
  },
  { name: "Stage", cell: (entry) => stageOf(entry, page) },
  {
    name: "Memo or call",
    wide: true,
    cell: (entry) => {
      const payee = payeeOf(entry, address);
      const ending = endingOf({ ...entry, payer: address, payee: entry.counterparty });
      return ending ? <Badge>{ending.toLowerCase()}</Badge> : memoOf(entry, payee, describe(payee));
    },
  },
];

/** Renders an account's payments in pages, newest first. Only the first page is refreshed. */
export function Payments({ address }: { address: string }) {
  // `before` is the current page's cursor, which is absent on the first page. `back` and
  // `towards(next)` are the handlers that turn to the newer and the older page.
  const { cursor: before, back, towards } = useCursors<string>(address);
  const { reply, error } = useReply<History>(
    "smt_getAccountHistory",
    { address, limit: 20, before },
    before ? undefined : 2000,
  );
  // `first_epoch` means that the node has nothing older, so a next page would fail with `pruned`.
  const next = reply?.first_epoch ? undefined : reply?.next;
  // Fetch the interfaces of the objects that these payments call, to show the calls by name.
  const called = (reply?.entries ?? [])
    .filter(({ memo }) => callOf(memo))
    .map((entry) => payeeOf(entry, address))
    .filter(isObject);
  const describe = useDescriptions(called);
  return (
    <Card
      title="Payments"
      note={`Newest first.${useContext(LinksContext) ? " Open a payment to verify it." : ""}`}
      actions={<Reported />}
      flush
    >
      {reply ? (
        <Table
          label="Payments"
          columns={columnsOf(address, reply.entries, (payee) =>
            isObject(payee) ? describe(payee) : undefined,
          )}
          rows={reply.entries}
          keyOf={({ id, direction, collected, epoch }) =>
            `${id} ${direction} ${collected && epoch}`
          }
          empty="None yet. A payment appears here a second or two after it is final."
        />
      ) : (
        <Trouble of={error} what="Payments" />
      )}
      <Pager back={back} next={towards(next)}>
        {reply?.first_epoch === "1"
          ? "Payments from before the network's restart are only in its old archive."
          : reply?.first_epoch && (
              <>
                This node keeps payments from epoch <Amount of={reply.first_epoch} /> on.
              </>
            )}
      </Pager>
    </Card>
  );
}
