// The page of a triangle, with the health of its shards and its newest summary. For the top
// triangle, that summary is the global cut.
import { useReply } from "../net.js";
import { type Cut, type NodeInfo, type Part } from "../rpc.js";
import { NotFound } from "../shell/fallbacks.js";
import {
  Amount,
  Badge,
  Card,
  type Column,
  Columns,
  counted,
  Facts,
  href,
  Id,
  Money,
  Page,
  rate,
  Reported,
  Table,
  Time,
  Trouble,
} from "../ui.js";
import { useActivity } from "./activity.js";
import { isWord, kindOf, parentOf, type Shard, tritsOf } from "./hierarchy.js";
import { useShards } from "./shards.js";
import { HealthBadge, Triangle } from "./triangle.js";

export function Ancestors({ of }: { of: string }) {
  const parent = parentOf(of);
  return parent === "root" ? (
    <a href="#/">Network</a>
  ) : (
    <>
      <Ancestors of={parent} /> / <a href={href("triangle", parent)}>Triangle {parent}</a>
    </>
  );
}

/** Renders a link to a shard. The word may come from the node, so an invalid one shows as "?". */
export const ShardLink = ({ word }: { word: string }) => (
  <a href={href("shard", word)}>{isWord(word) ? word : "?"}</a>
);

/**
 * Polls and renders a triangle's newest summary, with a table of its three parts. `open` counts the
 * shards and triangles that are *silent*, meaning that they have sent no state for the round, or
 * whose clock is ahead. `early` is money that has been credited, although the sender's header in
 * this summary predates the payment.
 */
function CutCard({ triangle, level }: { triangle: string; level: number }) {
  const { reply: cut, error } = useReply<Cut>("smt_getGlobalCut", { triangle }, 2000);
  const kind = tritsOf(triangle).length + 1 < level ? "triangle" : "shard";
  const columns: Column<Part>[] = [
    {
      name: "Part",
      cell: (part) => (
        <>
          <a href={href(kind, part.triangle)}>
            {kind} {part.triangle}
          </a>{" "}
          {part.open > 0 && (
            <Badge tone="bad">
              {part.open} {Number(part.time_us) > Date.now() * 1000 ? "silent or ahead" : "silent"}
            </Badge>
          )}
        </>
      ),
    },
    { name: "Epoch", cell: ({ epoch }) => <Amount of={epoch} />, align: "right" },
    { name: "In accounts", cell: ({ supply }) => <Money of={supply} />, align: "right" },
  ];
  return (
    <Card title="Newest cut" id="cut" actions={<Reported />}>
      {cut ? (
        <Facts
          of={[
            ["Round", <Amount of={cut.round} />],
            ["Ended", <Time us={cut.end_us} />],
            ["Root", <Id of={cut.root} />],
            ["In accounts", <Money of={cut.supply} />],
            ["In flight between its shards", <Money of={cut.in_flight} />],
            ["Credited early", cut.early !== "0" && <Money of={cut.early} />],
            [
              "Silent",
              cut.open === 0
                ? "nobody"
                : `${counted(cut.open, "part")}, without a header of this round's time, so the newest known state stands in`,
            ],
          ]}
        />
      ) : (
        <Trouble of={error} what="The cut" />
      )}
      {cut && cut.parts.length > 0 && <Table label="Parts" rows={cut.parts} columns={columns} />}
    </Card>
  );
}

const SHARD_COLUMNS: Column<Shard>[] = [
  { name: "Shard", cell: ({ word }) => <ShardLink word={word} /> },
  { name: "State", cell: ({ health }) => <HealthBadge of={health} /> },
  { name: "Replicas", cell: ({ report }) => report?.connected.length, align: "right" },
  { name: "Epoch", cell: ({ report }) => report && <Amount of={report.epoch} />, align: "right" },
  { name: "Load", cell: ({ load }) => load !== undefined && `${rate(load)}/s`, align: "right" },
];

const TRIANGLE_COLUMNS: Column<Shard>[] = [
  { name: "Triangle", cell: ({ word }) => <a href={href("triangle", word)}>{word}</a> },
  { name: "State", cell: ({ health }) => <HealthBadge of={health} /> },
];

/**
 * Renders a triangle's diagram, its summary, and a table of its shards. If it has more than 27
 * shards, the diagram and the table show 27 smaller triangles instead.
 */
function TriangleDetails({ word, info }: { word: string; info: NodeInfo }) {
  const shards = useShards(info, useActivity(), word);
  const [cells, columns] =
    kindOf(shards[0]!.word, info.level) === "shard"
      ? ["Shards", SHARD_COLUMNS]
      : ["Triangles", TRIANGLE_COLUMNS];
  const subtitle =
    "In each round, every triangle combines the states of its three parts. The summary at the top accounts for all money.";
  return (
    <Page
      kind={<Ancestors of={word} />}
      title={word === "root" ? "Global cut" : `Triangle ${word}`}
      subtitle={subtitle}
    >
      <Columns wide="right">
        <Card title="Hierarchy" actions={<Reported />}>
          <Triangle shards={shards} info={info} within={word} />
        </Card>
        <CutCard triangle={word} level={info.level} />
      </Columns>
      <Card title={cells} actions={<Reported />} flush>
        <Table label={cells} rows={shards} columns={columns} />
      </Card>
    </Page>
  );
}

export function TrianglePage({ word, info }: { word: string; info: NodeInfo }) {
  const exists = word === "root" || (isWord(word) && tritsOf(word).length < info.level);
  return exists ? (
    <TriangleDetails word={word} info={info} />
  ) : (
    <NotFound>This network has no such triangle.</NotFound>
  );
}
