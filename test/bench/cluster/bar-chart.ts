/** Draws rows of small bar charts as an SVG for light and dark pages. Each panel has its own linear scale from zero. */
export interface Panel {
  readonly title: string;
  readonly bars: readonly { label: string; value: number; text: string; isOwn: boolean }[];
}

interface Row {
  readonly title: string;
  readonly panels: readonly Panel[];
}

const MARGIN = 16;
const LABELS = 112;
const PANEL = 184;
const BAR = 118;
const LINE = 20;
const STYLE = `
  text { font: 12px system-ui, sans-serif; fill: #1f2328 }
  .title { font-size: 14px; font-weight: 600 } .muted { fill: #59636e }
  .page { fill: #fff } .own { fill: #0969da } .peer { fill: #afb8c1 }
  @media (prefers-color-scheme: dark) {
    text { fill: #f0f6fc } .muted { fill: #9198a1 }
    .page { fill: #0d1117 } .own { fill: #4493f8 } .peer { fill: #59636e }
  }`;

const text = (x, y, content, style = "") => `<text x="${x}" y="${y}" class="${style}">${content}</text>`;

function drawPanel({ title, bars }: Panel, labels: string[], x: number, y: number): string[] {
  const most = Math.max(...bars.map(({ value }) => value));
  return [
    text(x, y, title, "muted"),
    ...labels.map((label, line) => {
      const bar = bars.find((each) => each.label === label);
      const top = y + LINE * (line + 1);
      const width = Math.max(1, Math.round((BAR * bar.value) / most));
      const shape = `<rect x="${x}" y="${top - 11}" width="${width}" height="14" class="${bar.isOwn ? "own" : "peer"}"/>`;
      return shape + text(x + width + 5, top, bar.text);
    }),
  ];
}

export function barChart(rows: readonly Row[]): string {
  const shapes = [];
  let y = MARGIN + 12;
  for (const { title, panels } of rows) {
    const isInEveryPanel = (label) => panels.every(({ bars }) => bars.some((bar) => bar.label === label));
    const labels = panels[0].bars.map(({ label }) => label).filter(isInEveryPanel);
    shapes.push(
      text(MARGIN, y, title, "title"),
      ...labels.map((label, line) => text(MARGIN, y + LINE * (line + 2), label)),
      ...panels.flatMap((panel, column) => drawPanel(panel, labels, MARGIN + LABELS + column * PANEL, y + LINE)),
    );
    y += LINE * (labels.length + 3);
  }
  const width = 2 * MARGIN + LABELS + Math.max(...rows.map(({ panels }) => panels.length)) * PANEL;
  const height = y - LINE;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" role="img">`,
    "<title>HAPTIC beside Traefik and hand-written HAProxy and NGINX</title>",
    `<style>${STYLE}</style>`,
    `<rect width="${width}" height="${height}" class="page"/>`,
    ...shapes,
    "</svg>\n",
  ].join("\n");
}
