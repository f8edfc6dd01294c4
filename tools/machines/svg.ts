/**
 * Lays out a statechart with ELK and draws it as an SVG. States carry `data-id`, so that the controller's debug web
 * page can highlight them.
 */
import elkModule from "elkjs/lib/elk.bundled.js";
import type { ElkEdgeSection, ElkExtendedEdge, ElkNode } from "elkjs/lib/elk-api.js";
import { detailsOf, labelOf } from "./model.ts";
import type { StateModel } from "./model.ts";

const Elk = elkModule as unknown as new () => { layout(graph: ElkNode): Promise<ElkNode> };
const LINE = 16;
const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;
/** Estimates the width in pixels, with padding, in DejaVu Sans, which is wider than the other usual system fonts. */
const widthOf = (text: string): number =>
  Math.ceil(
    text.length * 7.4 +
      count(text, /[A-Z]/g) * 1.1 +
      count(text, /[mwMW…→]/g) * 3.5 -
      count(text, /[^\w…→•]|[fijlrtI]/g) * 3.1,
  ) + 20;
const escape = (text: string): string => text.replace(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`);
const round = (value: number): string => value.toFixed(1);

/**
 * Whether a transition leaves its compound state. ELK then cannot keep the definition order, or lay out each compound
 * state separately.
 */
const crosses = (node: StateModel): boolean =>
  node.states.some(
    (child) =>
      crosses(child) ||
      child.transitions.some(({ target }) => target !== undefined && !node.states.some((state) => state.id === target)),
  );

const ORDERED = {
  "elk.layered.considerModelOrder.strategy": "NODES_AND_EDGES",
  "elk.layered.cycleBreaking.strategy": "MODEL_ORDER",
};

type Placement = Readonly<Record<string, string>>;
/** The first keeps arrows straight. The others bend more of them or add rows, but can give a narrower picture. */
const PLACEMENTS: readonly Placement[] = [
  { "elk.layered.nodePlacement.strategy": "NETWORK_SIMPLEX" },
  { "elk.layered.nodePlacement.strategy": "SIMPLE" },
  ...["4", "3"].map((bound) => ({
    "elk.layered.nodePlacement.strategy": "SIMPLE",
    "elk.layered.layering.strategy": "COFFMAN_GRAHAM",
    "elk.layered.layering.coffmanGraham.layerBound": bound,
  })),
];
const PAGE_WIDTH = 900;

const toElk = (node: StateModel, ordered: boolean, placement: Placement): ElkNode => {
  const details = detailsOf(node);
  const height = 26 + details.length * LINE;
  const width = Math.max(70, Math.ceil(widthOf(node.key) * 1.12), ...details.map(widthOf));
  if (node.states.length === 0) return { id: node.id, width, height: Math.max(34, height) };
  const children = node.states.map((child) => toElk(child, ordered, placement));
  const edges: ElkExtendedEdge[] = node.states.flatMap((child) =>
    // Transitions with the same source and target share one arrow, whose label lists them.
    [...Map.groupBy(child.transitions, ({ target }) => target)].flatMap(([target, transitions], index) => {
      if (target === undefined) return [];
      const label = labelOf(transitions);
      return [
        {
          id: transitions.flatMap(({ edgeIds = [] }) => edgeIds).join(" ") || `${child.id}@summary${index}`,
          sources: [child.id],
          targets: [target],
          labels: [
            {
              text: label.join("\n"),
              width: Math.max(...label.map(widthOf)) - 14,
              height: label.length * LINE + 2,
              // A label between two arrows could belong to either, so each sits on its own.
              layoutOptions: { "elk.edgeLabels.inline": "true" },
            },
          ],
        },
      ];
    }),
  );
  if (node.initial !== undefined) {
    children.unshift({ id: `${node.id}.@initial`, width: 12, height: 12 });
    edges.unshift({ id: `${node.id}@initial`, sources: [`${node.id}.@initial`], targets: [node.initial] });
  }
  return {
    id: node.id,
    children,
    edges,
    layoutOptions: {
      "elk.algorithm": "layered",
      "elk.direction": "DOWN",
      "elk.aspectRatio": "0.8",
      ...placement,
      "elk.padding": `[top=${height + 8},left=14,bottom=14,right=14]`,
      "elk.nodeSize.constraints": "MINIMUM_SIZE",
      // ELK swaps the two when it lays out the whole hierarchy downwards.
      "elk.nodeSize.minimum": ordered ? `(${width}, 60)` : `(60, ${width})`,
      "elk.spacing.nodeNode": "30",
      "elk.layered.spacing.nodeNodeBetweenLayers": "20",
      "elk.spacing.edgeLabel": "0",
      "elk.spacing.edgeEdge": "8",
      ...(ordered && ORDERED),
    },
  };
};

interface Drawing {
  readonly width: number;
  readonly height: number;
  readonly elements: readonly string[];
}

async function drawPicture(root: StateModel, placement: Placement): Promise<Drawing> {
  const nodes = new Map<string, StateModel>();
  const index = (node: StateModel): void => {
    nodes.set(node.id, node);
    node.states.forEach(index);
  };
  index(root);
  const ordered = !crosses(root);
  const layout = await new Elk().layout({
    id: "@page",
    children: [toElk(root, ordered, placement)],
    layoutOptions: {
      "elk.algorithm": "layered",
      "elk.hierarchyHandling": ordered ? "SEPARATE_CHILDREN" : "INCLUDE_CHILDREN",
      "elk.randomSeed": "1",
      ...placement,
      "elk.direction": "DOWN",
    },
  });
  const boxes: string[] = [];
  const lines: string[] = [];
  const labels: string[] = [];
  const origins = new Map<string, readonly [number, number]>([["@page", [0, 0]]]);

  const path = ({ startPoint, bendPoints, endPoint }: ElkEdgeSection, x: number, y: number): string =>
    [startPoint, ...(bendPoints ?? []), endPoint]
      .map((point, position) => `${position === 0 ? "M" : "L"}${round(point.x + x)} ${round(point.y + y)}`)
      .join("");

  const draw = (box: ElkNode, left: number, top: number): void => {
    const x = left + (box.x ?? 0);
    const y = top + (box.y ?? 0);
    origins.set(box.id, [x, y]);
    const node = nodes.get(box.id);
    if (node === undefined) {
      boxes.push(`<circle cx="${round(x + 6)}" cy="${round(y + 6)}" r="6"/>`);
      return;
    }
    const details = detailsOf(node)
      .map(
        (detail, line) =>
          `<text x="${round(x + 10)}" y="${round(y + 34 + line * LINE)}" class="f">${escape(detail)}</text>`,
      )
      .join("");
    const attributes =
      node.isReference === true ? 'class="reference"' : `class="state ${node.type}" data-id="${escape(node.id)}"`;
    boxes.push(
      `<g ${attributes}><rect x="${round(x)}" y="${round(y)}" ` +
        `width="${round(box.width ?? 0)}" height="${round(box.height ?? 0)}" rx="8"/>` +
        `<text x="${round(x + 10)}" y="${round(y + 18)}" class="k">${escape(node.key)}</text>${details}</g>`,
    );
    for (const child of box.children ?? []) draw(child, x, y);
  };
  const drawEdges = (box: ElkNode): void => {
    for (const edge of box.edges ?? []) {
      const container = (edge as { container?: string }).container ?? box.id;
      const [x, y] = origins.get(container) ?? [0, 0];
      for (const section of edge.sections ?? []) {
        for (const id of edge.id.split(" ")) {
          lines.push(`<path d="${path(section, x, y)}" class="e" data-edge="${escape(id)}" marker-end="url(#a)"/>`);
        }
      }
      for (const label of edge.labels ?? []) {
        const left = x + (label.x ?? 0);
        const top = y + (label.y ?? 0);
        labels.push(
          `<rect x="${round(left)}" y="${round(top)}" width="${label.width}" height="${label.height}" class="b"/>`,
        );
        for (const [row, text] of (label.text ?? "").split("\n").entries()) {
          const baseline = top + 13 + row * LINE;
          labels.push(`<text x="${round(left + 3)}" y="${round(baseline)}" class="l">${escape(text)}</text>`);
        }
      }
    }
    for (const child of box.children ?? []) drawEdges(child);
  };
  for (const child of layout.children ?? []) draw(child, 0, 0);
  drawEdges(layout);

  return {
    width: Math.ceil(layout.width ?? 0),
    height: Math.ceil(layout.height ?? 0),
    elements: [...boxes, ...lines, ...labels],
  };
}

/** Returns the first drawing that fits the page, or else the narrowest. */
async function drawToFit(picture: StateModel): Promise<Drawing> {
  const drawings: Drawing[] = [];
  for (const placement of PLACEMENTS) {
    const drawing = await drawPicture(picture, placement);
    if (drawing.width <= PAGE_WIDTH) return drawing;
    drawings.push(drawing);
  }
  return drawings.reduce((narrowest, each) => (each.width < narrowest.width ? each : narrowest));
}

/** Arranges the pictures in rows in one SVG. Equal pictures give identical bytes on any machine. */
export async function toSvg(pictures: readonly StateModel[]): Promise<string> {
  const elements: string[] = [];
  let width = 0;
  let height = 0;
  let left = 0;
  let top = 0;
  for (const picture of pictures) {
    const drawing = await drawToFit(picture);
    if (left + drawing.width > PAGE_WIDTH) [left, top] = [0, height];
    elements.push(`<g transform="translate(${left} ${top})">`, ...drawing.elements, "</g>");
    left += drawing.width;
    width = Math.max(width, left);
    height = Math.max(height, top + drawing.height);
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}">`,
    '<defs><marker id="a" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto">' +
      '<path d="M0 0L8 4L0 8z"/></marker></defs>',
    "<style>rect{fill:#fff;stroke:#334155}text{font:12px ui-sans-serif,system-ui,sans-serif}.k{font-weight:600}" +
      ".f,.l{fill:#475569}.e{fill:none;stroke:#475569}.on>rect{fill:#dbeafe;stroke:#1d4ed8;stroke-width:2}" +
      ".b{fill:#f1f5f9;stroke:none}.reference>rect{stroke-dasharray:4 3}</style>",
    ...elements,
    "</svg>",
    "",
  ].join("\n");
}
