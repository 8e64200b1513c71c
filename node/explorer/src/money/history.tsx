import { useReply } from "../net.js";
import { type History } from "../rpc.js";
import { Address, Amount, Badge, Card, type Column, Foreign, foreign, Id, isObject, memo, Pager, Reported, Table, Trouble, useCursors } from "../ui.js";

type Entry = History["entries"][number];

/** Only a signed payment has a view of its own. */
function nameOf({ id, direction, counterparty, collected, returned, epoch = "" }: Entry, address: string) {
  if (collected) return <>fees of epoch <Amount of={epoch} /></>;
  if (returned) return "returned";
  return isObject(direction === "out" ? address : counterparty) ? "by an object" : <Id of={id} to="payment" />;
}

const columnsOf = (address: string): Column<Entry>[] => [
  { name: "Payment", cell: (entry) => nameOf(entry, address) },
  { name: "From or to", cell: ({ counterparty }) => <Address of={counterparty} /> },
  {
    name: "Amount",
    align: "right",
    cell: ({ direction, amount, fee }) => (
      <><b><Amount of={amount} sign={direction === "out" ? "−" : "+"} /></b>{fee && <small class="quiet"> and a fee of <Amount of={fee} /></small>}</>
    ),
  },
  { name: "Stage", cell: ({ stage }) => <Badge>{foreign(stage)}</Badge> },
  { name: "Memo", wide: true, cell: (entry) => (entry.memo ? <Foreign text={memo(entry.memo)} /> : null) },
];

/** What an account has paid and received, newest first, in pages. */
export function Payments({ address }: { address: string }) {
  const { cursor: before, back, towards } = useCursors<string>(address);
  const { reply, error } = useReply<History>("smt_getAccountHistory", { address, limit: 20, before }, before ? undefined : 2000);
  const next = reply?.next;
  return (
    <Card title="Payments" note="Newest first. Open a payment to verify it." actions={<Reported />} flush>
      {reply ? (
        <Table
          label="Payments"
          columns={columnsOf(address)}
          rows={reply.entries}
          keyOf={({ id, direction, collected, epoch }) => `${id} ${direction} ${collected && epoch}`}
          empty="None yet. A payment appears here a second or two after it is final."
        />
      ) : <Trouble of={error} what="Payments" />}
      <Pager back={back} next={towards(next)}>
        {!next && reply?.first_epoch && <>This node keeps payments from epoch <Amount of={reply.first_epoch} /> on.</>}
      </Pager>
    </Card>
  );
}
