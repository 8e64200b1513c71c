// Loads and shows an account's balance, for the account page and the wallet.
//
// An account has two balances. The *signed* balance is under the newest certified header, so the
// browser can verify it. The *live* balance is more recent, but the node reports it without proof.
//
// The two differ briefly after each payment. If the same difference lasts for several epochs, the
// signed state *contradicts* the node, and the page warns the user.
import { useRef } from "preact/hooks";
import { useReply } from "../net.js";
import { type Account } from "../rpc.js";
import { Amount, Money, Notice } from "../ui.js";
import { Claim, useBalance } from "../verify.js";

/**
 * The number of epochs after which an unchanged difference is a contradiction. An honest live
 * balance enters the signed state within two cuts.
 */
const EPOCHS_MAX = 4n;
/**
 * If the balances differ from the start, the signed balance is withheld for at most this many
 * polls. The limit is needed because a stalled shard would never resolve the difference.
 */
const POLLS_MAX = 7;

const EMPTY = { balance: "0", next_seq: "0", incoming: [] };

/**
 * Polls an account's live and signed state, and compares their balances and next seqs. In the
 * result, `error` is the error of the live request, and `unverified` that of the signed request.
 */
export function useBalances(address: string) {
  const { reply, error } = useReply<Account>("smt_getAccount", { address }, 1000);
  const live: Pick<Account, keyof typeof EMPTY> | undefined = error?.is("unknown_account")
    ? EMPTY
    : reply;
  const { reply: signed, error: unverified } = useBalance(address);
  const comparison = useRef({
    /** The live and signed figures at the last comparison, joined into a string. */
    figures: "",
    /** The epoch of the signed state when those figures last changed. */
    since: 0n,
    /** The live reply that was current when the difference had lasted `EPOCHS_MAX` epochs. */
    overdue: undefined as unknown,
    /** The signed replies that have arrived while `isCompared` was false. */
    polls: new Set<unknown>(),
    /** Whether the first comparison has ended, so that the signed balance may be shown. */
    isCompared: false,
  }).current;
  let [agree, isContradicted] = [false, false];
  if (live && signed) {
    const { balance, nextSeq, epoch } = signed.value;
    const figures = [live.balance, live.next_seq, balance, nextSeq].join();
    const hasMoved = comparison.figures !== "" && comparison.figures !== figures;
    if (comparison.figures !== figures)
      Object.assign(comparison, { figures, since: epoch, overdue: undefined });
    agree = live.balance === String(balance) && live.next_seq === String(nextSeq);
    // The current live reply may simply be stale. So a difference becomes a contradiction only when
    // a later reply, which is a different object, repeats the same figures.
    const report = live === EMPTY ? error : reply;
    if (!agree && epoch - comparison.since >= EPOCHS_MAX)
      isContradicted = (comparison.overdue ??= report) !== report;
    comparison.isCompared ||=
      agree || hasMoved || isContradicted || comparison.polls.add(signed).size >= POLLS_MAX;
  }
  // Withhold the signed balance until the first comparison has ended. A "verified" badge shown any
  // earlier would make a false live balance next to it look credible.
  return {
    live,
    error,
    signed: comparison.isCompared ? signed : undefined,
    unverified,
    agree,
    isContradicted,
  };
}

export type Balances = ReturnType<typeof useBalances>;

/**
 * Renders the signed balance if it equals or contradicts the live one. Otherwise it renders the
 * live balance, marked as unverified.
 */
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
