// An account has two balances: that of the newest signed state, which can be verified, and the live one, which the node reports.
import { useRef } from "preact/hooks";
import { useReply } from "../net.js";
import { type Account } from "../rpc.js";
import { Amount, Money, Notice } from "../ui.js";
import { Claim, useBalance } from "../verify.js";

/** A live balance enters the signed state with the next cut or the one after. A difference that lasts longer is a contradiction. */
const EPOCHS_MAX = 4n;
/** So many signed states are awaited to explain a difference that is there from the start. A stalled shard never explains it. */
const LOOKS_MAX = 7;

const EMPTY = { balance: "0", next_seq: "0", incoming: [] };

/** Both balances of an account, and how they compare. */
export function useBalances(address: string) {
  const { reply, error } = useReply<Account>("smt_getAccount", { address }, 1000);
  const live: Pick<Account, keyof typeof EMPTY> | undefined = error?.is("unknown_account")
    ? EMPTY
    : reply;
  const { reply: signed, error: unverified } = useBalance(address);
  const watch = useRef({
    figures: "",
    since: 0n,
    overdue: undefined as unknown,
    looks: new Set<unknown>(),
    isCompared: false,
  }).current;
  let [agree, isContradicted] = [false, false];
  if (live && signed) {
    const { balance, nextSeq, epoch } = signed.value;
    const figures = [live.balance, live.next_seq, balance, nextSeq].join();
    const hasMoved = watch.figures !== "" && watch.figures !== figures;
    if (watch.figures !== figures)
      Object.assign(watch, { figures, since: epoch, overdue: undefined });
    agree = live.balance === String(balance) && live.next_seq === String(nextSeq);
    // The report at hand may just be old, so the node has to repeat it.
    const report = live === EMPTY ? error : reply;
    if (!agree && epoch - watch.since >= EPOCHS_MAX)
      isContradicted = (watch.overdue ??= report) !== report;
    watch.isCompared ||=
      agree || hasMoved || isContradicted || watch.looks.add(signed).size >= LOOKS_MAX;
  }
  // Green beside an unexplained figure would lend it credit.
  return {
    live,
    error,
    signed: watch.isCompared ? signed : undefined,
    unverified,
    agree,
    isContradicted,
  };
}

export type Balances = ReturnType<typeof useBalances>;

/** The signed balance, or the reported one while that is ahead of it. */
export function Balance({ of: { live, signed, agree, isContradicted } }: { of: Balances }) {
  const figure = (balance: string | bigint) => (
    <output id="balance">
      <Money of={balance} />
    </output>
  );
  return (
    <Claim
      of={agree || isContradicted ? signed : undefined}
      show={({ balance }) => figure(balance)}
      otherwise={live && figure(live.balance)}
    />
  );
}

export const Contradiction = ({ of: { live, isContradicted } }: { of: Balances }) =>
  live && isContradicted ? (
    <Notice tone="bad">
      The node reports a balance of <Money of={live.balance} /> after <Amount of={live.next_seq} />{" "}
      payments, but the shard keeps signing other figures. This page shows the signed ones.
    </Notice>
  ) : null;
