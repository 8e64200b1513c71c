// Shows an object's gas in the workbench: how much is left, whose calls it pays for, and what each
// method costs. The user can also buy more. All of this appears only on a network with prices.
//
// Gas is bought with a payment to the registry, and its price follows from the network's payment
// fee. `docs/build/gas.md` explains sponsors, members and guests.
import { useState } from "preact/hooks";
import { shardOf, shardWord } from "../../../../sdk/typescript/src/committee.js";
import {
  addressBytes,
  type Payment,
  type Plain,
  type SmtError,
} from "../../../../sdk/typescript/src/index.js";
import {
  CALL_GAS,
  callsFor,
  type Resources,
  LEAST_GAS,
  methodCosts,
  priceOf,
  purchaseMemo,
  type Sample,
  SIMPLE_CALL_GAS,
  usualCost,
} from "../gas.js";
import { asError } from "../net.js";
import {
  Address,
  Amount,
  Card,
  type Column,
  Command,
  counted,
  Duration,
  Facts,
  Foreign,
  Id,
  Money,
  Notice,
  Reported,
  Stat,
  Table,
  Trouble,
  useSlice,
} from "../ui.js";
import {
  announceChange,
  type Bench,
  operationFetcher,
  isRegistry,
  mayInspect,
  hasValue,
  useBench,
  useLive,
} from "./bench.js";
import { isCallable, methodName } from "./description.js";
import { Form } from "./form.js";
import { NEWEST } from "./history.js";
import { pay, PaymentFailure } from "./pay.js";

/** The number of recent operations, or samples, from which costs are estimated. */
const SAMPLES_MAX = 100;
/** The maximum number of operations that a refresh fetches, however busy the object is. */
const NEW_SAMPLES_MAX = 10;

/**
 * Returns the address whose gas the page shows, which is normally the object. The registry sponsors
 * nobody, so its page shows the caller's own gas.
 */
const gasHolder = (bench: Bench) => (isRegistry(bench) ? bench.caller.address : bench.address);

function mutatorsByPayer({ description }: Bench) {
  const all = description.methods.filter((one) => one.kind === "mutator" && isCallable(one));
  return {
    caller: all.filter((one) => one.caller_pays),
    object: all.filter((one) => !one.caller_pays && !one.payable),
  };
}

/** Fetches the gas balance and rates of `gasHolder`. Returns `undefined` if none are available. */
async function fetchFunds(bench: Bench) {
  // A key has separate gas in each shard, and a node reports only the gas in the node's own shard.
  if (!bench.network.prices || (isRegistry(bench) && !bench.isInNodesShard)) return undefined;
  const { gas: info } = await bench.connection.call<Resources>("smt_getResources", {
    address: gasHolder(bench),
  });
  const [balance, member, guests] = [
    BigInt(info.balance),
    BigInt(info.member_rate),
    BigInt(info.guests_rate),
  ];
  const kept = BigInt(info.kept) < balance ? BigInt(info.kept) : balance;
  return {
    /** The owner of the gas. An object that another object created can use an ancestor's gas. */
    sponsor: info.sponsor,
    hasWaitingCalls: info.waits_for_gas,
    balance,
    /** The part of the balance that is reserved for members, so that guests cannot use it. */
    kept,
    member,
    guests,
    guestsAllowance: BigInt(info.guests_allowance),
  };
}

/**
 * Fetches the object's newest operations, and prepends them to `known`, the previous result.
 * Returns no samples if the network has no prices, or does not let this user see the operations.
 */
async function fetchSamples(bench: Bench, known?: Sample[]): Promise<Sample[]> {
  if (!bench.network.prices || !mayInspect(bench)) return [];
  const { operations } = await operationFetcher(bench)(
    NEWEST,
    known ? NEW_SAMPLES_MAX : SAMPLES_MAX,
  );
  const unseen = operations.filter(({ ordinal }) => ordinal > (known?.[0]?.ordinal ?? -1n));
  const samples = unseen.map(({ ordinal, origin, method, gas, payer, error }) => ({
    ordinal,
    origin,
    method,
    gas,
    payer,
    hasFailed: error !== undefined,
  }));
  return [...samples, ...(known ?? [])].slice(0, SAMPLES_MAX);
}

/**
 * Returns the gas balance and rates (`funds`) and the recent operations (`samples`), and keeps both
 * up to date. It sends no requests on a network without prices.
 */
export function useGas() {
  // `useLive` refetches periodically and after each change of the object. It passes the previous
  // result to the function, and starts over when a value in the list changes.
  const { reply: funds, error } = useLive(fetchFunds, [gasHolder(useBench())]);
  return { funds, error, samples: useLive(fetchSamples).reply ?? [] };
}

export type Gas = ReturnType<typeof useGas>;

export function GasWithPrice({ gas }: { gas: bigint }) {
  return (
    <>
      <Amount of={gas} /> gas{" "}
      <span class="quiet">
        (price <Money of={priceOf(gas, useBench().network.fee)} />)
      </span>
    </>
  );
}

/**
 * Renders an estimate of how many calls `balance` pays for. It uses the mean cost of the samples
 * that the object paid for or, if there are none, the cost of a typical small call.
 */
function CallsLeft({ balance, samples }: { balance: bigint; samples: Sample[] }) {
  const usual = usualCost(samples);
  const calls = callsFor(balance, usual ?? SIMPLE_CALL_GAS);
  return (
    <>
      {calls === 0n
        ? "Too little for a call"
        : `For about ${counted(calls, usual ? "call" : "simple call")}`}
    </>
  );
}

export function GasLeft({ of: { funds, samples } }: { of: Gas }) {
  const bench = useBench();
  if (!bench.network.prices || isRegistry(bench)) return null;
  return (
    <Stat
      id="gas-left"
      label={
        <>
          Gas worth <Reported />
        </>
      }
      note={funds && <CallsLeft balance={funds.balance} samples={samples} />}
    >
      {funds ? <Money of={priceOf(funds.balance, bench.network.fee)} /> : "…"}
    </Stat>
  );
}

const purchaseForm = (isOwnGas?: boolean) => (isOwnGas ? "buy-own-gas" : "buy-gas");

function BuyButton({ isOwnGas }: { isOwnGas?: boolean }) {
  const show = () => {
    document.getElementById("gas")?.scrollIntoView();
    document.getElementById(`input-${purchaseForm(isOwnGas)}--pay`)?.focus();
  };
  return (
    <button type="button" class="small" onClick={show}>
      Buy gas
    </button>
  );
}

/** Renders a warning if a lack of gas blocks all calls, guests' calls or scheduled calls. */
export function GasNotice({ of: { funds } }: { of: Gas }) {
  const bench = useBench();
  if (!funds || isRegistry(bench)) return null;
  const { caller, object } = mutatorsByPayer(bench);
  if (caller.length > 0 && object.length === 0 && !funds.hasWaitingCalls) return null;
  const warnings = [
    funds.balance < CALL_GAS
      ? "The object has too little gas, so it pays for no calls."
      : funds.guests > 0n &&
        funds.balance - funds.kept < CALL_GAS &&
        "The object keeps the rest of its gas for its members, so it pays for no calls of guests.",
    funds.hasWaitingCalls && "Scheduled calls are waiting for gas.",
  ].filter(Boolean);
  if (warnings.length === 0) return null;
  return (
    <Notice tone="warn">
      <div class="row" id="gas-notice">
        <span>{warnings.join(" ")} Nothing is lost, and anybody can buy more.</span>
        <BuyButton />
      </div>
    </Notice>
  );
}

/**
 * Renders advice to follow a call's error message, in three cases: the call failed in the dry run
 * that a node makes for guests, the caller's rate is exhausted, or there is no gas. The error
 * message itself already explains who can remedy the problem.
 */
export function GasAdvice({
  of: { kind, details },
  isOwnGas,
}: {
  of: SmtError;
  isOwnGas?: boolean;
}) {
  if (!useBench().network.prices) return null;
  return (
    <>
      {details.tried && (
        <div class="quiet">
          The node tries each call of a guest first. This one has failed there, so it has not run
          and has cost nothing.
        </div>
      )}
      {kind === "rate_used_up" && details.retry_after_ms && (
        <div class="quiet">
          The rate allows the next call in about <Duration ms={Number(details.retry_after_ms)} />.
        </div>
      )}
      {kind === "no_gas" && (
        <div>
          <BuyButton isOwnGas={isOwnGas} />
        </div>
      )}
    </>
  );
}

/**
 * Renders the form with which the caller buys gas for `gasHolder`, or for itself. The page never
 * pays real money, so on a network whose money has value it shows the equivalent shell command
 * instead.
 *
 * `paid.replayed` means that the wallet completed an earlier, identical payment and did not sign a
 * new one.
 */
function Purchase({ isOwnGas }: { isOwnGas?: boolean }) {
  const bench = useBench();
  const [name, holder] = [
    purchaseForm(isOwnGas),
    isOwnGas ? bench.caller.address : gasHolder(bench),
  ];
  const [{ busy, paid, error }, setLast] = useState<{
    busy?: true;
    paid?: Payment;
    error?: SmtError;
  }>({});
  const { network, registry } = bench;
  if (hasValue(network)) {
    const shard = shardWord(shardOf(addressBytes(bench.address), network.level), network.level);
    return (
      <>
        <small class="quiet">This page pays no real money. Buy gas with your wallet:</small>
        <Command
          text={`smt-node object fund ${isOwnGas ? `--shard ${shard}` : holder} --gas-money MONEY`}
        />
      </>
    );
  }
  const submit = async (_: Plain[], amount: bigint) => {
    setLast({ busy: true });
    setLast(
      // Pay the registry, with a memo that tells it for whom to buy gas.
      await pay(bench, amount, purchaseMemo(holder, "gas"), registry).then(
        (paid) => ({ paid }),
        (error) => ({ error: asError(error) }),
      ),
    );
    announceChange(bench);
  };
  return (
    <>
      <Form
        name={name}
        fields={[]}
        money="required"
        action={isOwnGas ? "Buy own gas" : "Buy gas"}
        busy={busy}
        submit={submit}
      >
        <output id={`answer-${name}`} class="answer">
          {busy && "Waiting for the registry …"}
          {error && <PaymentFailure of={error} />}
          {paid && (
            <>
              {paid.replayed ? "An earlier payment has" : "The caller has"} bought gas for{" "}
              <Money of={paid.amount} />: <Id of={paid.id} to="payment" />
            </>
          )}
        </output>
      </Form>
      <small class="quiet">
        The caller pays the registry, with a fee of <Money of={network.fee} />. A purchase must
        leave gas worth at least <Money of={priceOf(LEAST_GAS, network.fee)} />.
        {bench.mayTopUp && " The faucet gives the caller what it lacks."}
      </small>
    </>
  );
}

/** Renders a rate in gas per second. Zero means that the object does not sponsor these callers. */
const Rate = ({ of }: { of: bigint }) =>
  of === 0n ? (
    <>not paid for</>
  ) : (
    <>
      <Amount of={of} /> gas a second
    </>
  );

function Funds({ funds, samples }: { funds: NonNullable<Gas["funds"]>; samples: Sample[] }) {
  const bench = useBench();
  const { sponsor, balance, kept, member, guests, guestsAllowance } = funds;
  if (isRegistry(bench)) return <Facts of={[["The caller has", <GasWithPrice gas={balance} />]]} />;
  // True if guests are sponsored and enough gas is left for them, so only their rate blocks them.
  const isUsedUp = guests > 0n && guestsAllowance < CALL_GAS && balance - kept >= CALL_GAS;
  return (
    <Facts
      of={[
        [
          "Paid by",
          sponsor !== bench.address && (
            <>
              <Address of={sponsor} />{" "}
              <div class="quiet">
                This object shares the gas, rates and members of that ancestor.
              </div>
            </>
          ),
        ],
        [
          "Left",
          <>
            <GasWithPrice gas={balance} />
            <div class="quiet">
              <CallsLeft balance={balance} samples={samples} />
            </div>
          </>,
        ],
        ["Kept for members", kept > 0n && <GasWithPrice gas={kept} />],
        ["Each member", <Rate of={member} />],
        [
          "All guests together",
          <>
            <Rate of={guests} />
            {isUsedUp && <div class="trouble">This rate is used up for now.</div>}
          </>,
        ],
      ]}
    />
  );
}

function Costs({ samples }: { samples: Sample[] }) {
  const { description, network } = useBench();
  const costs = methodCosts(samples);
  const { slice, pager } = useSlice(costs, 10, "method");
  const columns: Column<(typeof costs)[number]>[] = [
    {
      name: "Method",
      wide: true,
      cell: ({ method }) => (
        <code>
          <Foreign text={methodName(description, method)} />
        </code>
      ),
    },
    { name: "Recent calls", align: "right", cell: ({ calls }) => <Amount of={calls} /> },
    { name: "Gas per call", align: "right", cell: ({ gas }) => <Amount of={gas} /> },
    {
      name: "Price of 1\u00a0000 calls",
      align: "right",
      cell: ({ gas }) => <Money of={priceOf(1000n * gas, network.fee)} />,
    },
  ];
  const empty =
    "No call has succeeded lately. Press Preview in a mutator's form to see what it would cost.";
  return (
    <Card
      id="costs"
      title="Cost of each method"
      note="The mean of its recent successful calls. Getters are free."
      flush
      actions={<Reported />}
    >
      <Table
        label="Cost of each method"
        rows={slice}
        keyOf={({ method }) => String(method)}
        columns={columns}
        empty={empty}
      />
      {pager}
    </Card>
  );
}

/**
 * Renders the card with the gas balance and the purchase form. The costs of the methods follow if
 * the network lets this user see the object's operations.
 */
export function GasCards({ of: { funds, error, samples } }: { of: Gas }) {
  const bench = useBench();
  if (!bench.network.prices) return null;
  const paidByCaller = mutatorsByPayer(bench).caller;
  const note = isRegistry(bench)
    ? "Each caller of the registry pays with its own gas in this shard."
    : "The object pays for the calls of its owner, its members and its guests.";
  return (
    <>
      <Card id="gas" title="Gas" note={note} actions={<Reported />}>
        {funds ? (
          <Funds funds={funds} samples={samples} />
        ) : (
          error && <Trouble of={error} what="Its gas" />
        )}
        <Purchase />
        {paidByCaller.length > 0 && (
          <>
            <p>
              Callers pay for <Foreign text={paidByCaller.map(({ name }) => name).join(", ")} />{" "}
              with their own gas in this shard.
            </p>
            <Purchase isOwnGas />
          </>
        )}
      </Card>
      {mayInspect(bench) && <Costs samples={samples} />}
    </>
  );
}
