// The page of an account, with its balance and its payments.
//
// The balance has three sources. The *live* state is the newest, but the node reports it without
// proof. The *signed* state is verified against a certified snapshot header. The *proven* state is
// verified against a recursive proof, and is usually the oldest.
import { shardOf, shardWord } from "../../../../sdk/typescript/src/committee.js";
import { addressBytes } from "../../../../sdk/typescript/src/index.js";
import { type NodeInfo } from "../rpc.js";
import {
  Amount,
  Card,
  Columns,
  counted,
  grouped,
  href,
  Id,
  isObject,
  Money,
  Notice,
  Page,
  Reported,
  Stat,
  Stats,
  Time,
  Trouble,
  useCurrency,
} from "../ui.js";
import { Claim, ProofDates, Statement, Unproven, Unverified, useProvenAccount } from "../verify.js";
import { Balance, type Balances, Contradiction, useBalances } from "./balance.js";
import { Payments } from "./history.js";

const SignedState = ({ of: { signed, unverified } }: { of: Balances }) => (
  <Card title="Signed state">
    {signed ? (
      <Statement
        of={signed}
        show={({ balance, epoch, timeUs }) => (
          <>
            This browser has checked the signatures: in epoch {grouped(epoch)} it had{" "}
            <Money of={balance} />. That state is from <Time us={timeUs} />.
          </>
        )}
      />
    ) : (
      <Unverified of={unverified} what="The signed state" />
    )}
  </Card>
);

/**
 * Renders the balance under the newest recursive proof, or the reason why there is none.
 * `awaitsSigned` holds the proven balance back while the signed balance is still pending. That
 * includes the error `unverifiable`, which means that no header can be checked at present, for
 * example at genesis.
 */
function ProvenState({ address, awaitsSigned }: { address: string; awaitsSigned: boolean }) {
  const { reply: proof, error } = useProvenAccount(address);
  return (
    <Card title="Proven state">
      {proof && !awaitsSigned ? (
        <Statement
          of={proof}
          show={({ account: { epoch, exists, balance }, ...shown }) => (
            <>
              This browser has checked the proof: in epoch {grouped(epoch)}{" "}
              {exists ? (
                <>
                  it had <Money of={balance} />
                </>
              ) : (
                "it did not exist"
              )}
              . <ProofDates of={shown} />
            </>
          )}
        />
      ) : (
        <Unproven of={error} what="account" />
      )}
    </Card>
  );
}

export function AccountPage({ address, info: { level } }: { address: string; info: NodeInfo }) {
  const balances = useBalances(address);
  const currency = useCurrency();
  const { live, error, signed, unverified, agree, isContradicted } = balances;
  const head = { title: "Account", subtitle: <Id of={address} full /> };
  if (!live)
    return (
      <Page {...head}>
        <Trouble of={error} what="This account" />
      </Page>
    );
  const shard = shardWord(shardOf(addressBytes(address), level), level);
  // Use the signed figures if the live ones equal them, or have differed for too long to be true.
  // In all other cases the live figures are presumably just newer, so show those, marked as
  // reported.
  const current = agree || isContradicted ? signed : undefined;
  return (
    <Page
      {...head}
      kind={<a href={href("shard", shard)}>Shard {shard}</a>}
      actions={
        isObject(address) && (
          <a class="button" href={href("object", address)}>
            Open the object
          </a>
        )
      }
    >
      <Contradiction of={balances} />
      {error?.is("unknown_account") && !isContradicted && (
        <Notice>The node reports that this address has never been paid.</Notice>
      )}
      <Stats>
        <Stat
          label="Balance"
          note={
            signed && !current ? "Differs from the last signed state" : !currency && "In base units"
          }
        >
          <Balance of={balances} />
        </Stat>
        <Stat
          label="On its way here"
          note={`${counted(live.incoming.length, "payment")} from other shards`}
        >
          <Money of={live.incoming.reduce((sum, { amount }) => sum + BigInt(amount), 0n)} />{" "}
          <Reported />
        </Stat>
        {!isObject(address) && (
          <Stat label="Payments made" note="Also the number of its next payment">
            <Claim
              of={current}
              show={({ nextSeq }) => <Amount of={nextSeq} />}
              otherwise={<Amount of={live.next_seq} />}
            />
          </Stat>
        )}
      </Stats>
      <Columns>
        <SignedState of={balances} />
        <ProvenState
          address={address}
          awaitsSigned={!signed && (!unverified || unverified.is("unverifiable"))}
        />
      </Columns>
      <Payments address={address} />
    </Page>
  );
}
