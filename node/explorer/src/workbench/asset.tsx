// Presents tokens and inscriptions on the explorer's page for a shared object. The node recognises
// them by their descriptions, and the SDK's module `assets` defines their methods.
import { type Plain } from "../../../../sdk/typescript/src/index.js";
import { Foreign, grouped, moneyText, Reported, Stat } from "../ui.js";
import { useAnswer } from "./answer.js";
import { type Bench, useBench } from "./bench.js";
import { type Method, methodOf } from "./description.js";
import { typed } from "./notation.js";

const [METADATA, BALANCE, SUPPLY] = [1, 2, 5];

export const isTokenAmount = ({ asset }: Bench, { id }: Method) =>
  asset === "token" && (id === BALANCE || id === SUPPLY);

/** Returns the live answer of a getter without arguments, if it has the declared type. */
function useValue(id: number): Plain | undefined {
  const [{ description }, bytes] = [useBench(), useAnswer(id, [])];
  const answer = bytes instanceof Uint8Array && typed(methodOf(description, id)?.returns, bytes);
  return answer && answer.type ? answer.plain : undefined;
}

function useMetadata() {
  const [name, symbol, decimals] = (useValue(METADATA) ?? []) as Plain[];
  return typeof name === "string" && typeof symbol === "string" && typeof decimals === "number"
    ? // A symbol such as `000 GLD` would pass for a part of the number.
      { name, symbol: /^[a-z]+$/i.test(symbol) ? symbol : "tokens", decimals }
    : undefined;
}

/** Renders an amount in whole tokens and, if the token has decimals, in its smallest units too. */
export function Tokens({ of }: { of: Plain }) {
  const [metadata, units] = [useMetadata(), String(of)];
  return (
    <>
      <Foreign text={moneyText(units, metadata && { ...metadata, name: metadata.symbol })} />{" "}
      {!!metadata?.decimals && <small class="quiet">({grouped(units)} units)</small>}
    </>
  );
}

function Supply() {
  const supply = useValue(SUPPLY);
  return supply === undefined ? null : (
    <>
      Supply: <Tokens of={supply} />
    </>
  );
}

/** Renders the tile with an asset's name. Anybody can choose any name, so it proves nothing. */
export function AssetTile() {
  const [isToken, metadata] = [useBench().asset === "token", useMetadata()];
  return (
    <Stat
      id="asset"
      label={
        <>
          {isToken ? "Token" : "Inscriptions"} <Reported />
        </>
      }
      note={isToken && <Supply />}
    >
      <Foreign text={metadata?.name ?? "…"} />
    </Stat>
  );
}
