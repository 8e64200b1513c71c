// What an object's gas pays for, on a network with prices.
import { useState } from "preact/hooks";
import { type Payment, type Plain, type SmtError } from "../../../../sdk/typescript/src/index.js";
import {
  CALL_GAS,
  callsFor,
  type GasInfo,
  LEAST_GAS,
  methodCosts,
  priceOf,
  purchaseMemo,
  type Sample,
  SIMPLE_CALL_GAS,
  usualCost,
} from "../gas.js";
import { hasValue } from "../money/key.js";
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
  fetchOf,
  isRegistry,
  mayInspect,
  useBench,
  useLive,
} from "./bench.js";
import { methodName } from "./description.js";
import { Form } from "./form.js";
import { NEWEST } from "./history.js";
import { pay, PaymentFailure } from "./pay.js";

/** Costs are taken from so many recent operations. */
const SAMPLES_MAX = 100;
/** Each later look adds so many at most, however busy the object is. */
const NEW_SAMPLES_MAX = 10;

/** The registry sponsors nobody, so its page is about the caller's gas. */
const holderOf = (bench: Bench) => (isRegistry(bench) ? bench.caller.address : bench.address);

async function askGas(bench: Bench) {
  // A node reports a key's gas only for its own shard.
  if (!bench.network.prices || (isRegistry(bench) && !bench.isInNodesShard)) return undefined;
  const info = await bench.connection.call<GasInfo>("smt_getGas", { address: holderOf(bench) });
  const [balance, member, guests] = [
    BigInt(info.balance),
    BigInt(info.member_rate),
    BigInt(info.guests_rate),
  ];
  const kept = BigInt(info.kept) < balance ? BigInt(info.kept) : balance;
  return {
    sponsor: info.sponsor,
    waits: info.waits_for_gas,
    balance,
    kept,
    member,
    guests,
    guestsAllowance: BigInt(info.guests_allowance),
  };
}

async function askSamples(bench: Bench, known?: Sample[]): Promise<Sample[]> {
  if (!bench.network.prices || !mayInspect(bench)) return [];
  const { operations } = await fetchOf(bench)(NEWEST, known ? NEW_SAMPLES_MAX : SAMPLES_MAX);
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

/** It requests nothing on a network without prices. */
export function useGas() {
  const { reply: funds, error } = useLive(askGas, [holderOf(useBench())]);
  return { funds, error, samples: useLive(askSamples).reply ?? [] };
}

export type Gas = ReturnType<typeof useGas>;

/** An amount of gas, and what it is worth. */
export function Priced({ gas }: { gas: bigint }) {
  return (
    <>
      <Amount of={gas} /> gas{" "}
      <span class="quiet">
        (price <Money of={priceOf(gas, useBench().network.fee)} />)
      </span>
    </>
  );
}

function Reach({ balance, samples }: { balance: bigint; samples: Sample[] }) {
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
      note={funds && <Reach balance={funds.balance} samples={samples} />}
    >
      {funds ? <Money of={priceOf(funds.balance, bench.network.fee)} /> : "…"}
    </Stat>
  );
}

function showPurchase() {
  document.getElementById("gas")?.scrollIntoView();
  document.getElementById("input-buy-gas--pay")?.focus();
}

const BuyButton = () => (
  <button type="button" class="small" onClick={showPurchase}>
    Buy gas
  </button>
);

/** Says who cannot call the object at present, and why. */
export function GasNotice({ of: { funds } }: { of: Gas }) {
  const bench = useBench();
  if (!funds || isRegistry(bench)) return null;
  const lacks = [
    funds.balance < CALL_GAS
      ? "The object has too little gas, so it pays for no calls."
      : funds.guests > 0n &&
        funds.balance - funds.kept < CALL_GAS &&
        "The object keeps the rest of its gas for its members, so it pays for no calls of guests.",
    funds.waits && "Scheduled calls are waiting for gas.",
  ].filter(Boolean);
  if (lacks.length === 0) return null;
  return (
    <Notice tone="warn">
      <div class="row" id="gas-notice">
        <span>{lacks.join(" ")} Nothing is lost, and anybody can buy more.</span>
        <BuyButton />
      </div>
    </Notice>
  );
}

/** What to know about a call that was not paid for, or has failed its trial. The error's own text says who can do what. */
export function GasAdvice({ of: { kind, details } }: { of: SmtError }) {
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
          <BuyButton />
        </div>
      )}
    </>
  );
}

function Purchase() {
  const bench = useBench();
  const [{ busy, paid, error }, setLast] = useState<{
    busy?: true;
    paid?: Payment;
    error?: SmtError;
  }>({});
  const { network, registry } = bench;
  if (hasValue(network)) {
    return (
      <>
        <small class="quiet">This page pays no real money. Buy gas with your wallet:</small>
        <Command text={`smt-node object fund ${holderOf(bench)} --gas MONEY`} />
      </>
    );
  }
  const submit = async (_: Plain[], amount: bigint) => {
    setLast({ busy: true });
    setLast(
      await pay(bench, amount, purchaseMemo(holderOf(bench), "gas"), registry).then(
        (paid) => ({ paid }),
        (error) => ({ error: asError(error) }),
      ),
    );
    announceChange(bench);
  };
  return (
    <>
      <Form
        name="buy-gas"
        fields={[]}
        money="required"
        action="Buy gas"
        busy={busy}
        submit={submit}
      >
        <output id="answer-buy-gas" class="answer">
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
  if (isRegistry(bench)) return <Facts of={[["The caller has", <Priced gas={balance} />]]} />;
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
            <Priced gas={balance} />
            <div class="quiet">
              <Reach balance={balance} samples={samples} />
            </div>
          </>,
        ],
        ["Kept for members", <Priced gas={kept} />],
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

export function GasCards({ of: { funds, error, samples } }: { of: Gas }) {
  const bench = useBench();
  if (!bench.network.prices) return null;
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
      </Card>
      {mayInspect(bench) && <Costs samples={samples} />}
    </>
  );
}
