/** Assembles the HTML of each view of the live page from the frame in index.html and the view's own parts. */

interface View {
  readonly title: string;
  /** The path of the tab that is highlighted, for a view that has no tab of its own. */
  readonly parent?: string;
  readonly script: string;
  readonly styles: readonly string[];
  readonly parts: readonly string[];
}

const styles = ["health/views", "health/table"];

/** By path below `/live/`, in the order of the tabs. */
const VIEWS = new Map<string, View>([
  [
    "",
    {
      title: "Health",
      script: "health/summary",
      styles: [...styles, "health/changes"],
      parts: ["health/summary", "health/changes"],
    },
  ],
  ["routes", { title: "Routes", script: "health/routes", styles, parts: ["health/explain", "health/table"] }],
  [
    "route",
    { title: "Route", parent: "routes", script: "health/route", styles, parts: ["health/route", "health/explain"] },
  ],
  ["certificates", { title: "Certificates", script: "health/certificates", styles, parts: ["health/table"] }],
  ["pods", { title: "Pods", script: "health/pods", styles, parts: ["health/table"] }],
  [
    "statecharts",
    {
      title: "Statecharts",
      script: "statecharts/main",
      styles: ["statecharts/panels", "statecharts/charts"],
      parts: ["statecharts/view"],
    },
  ],
]);

/** Undefined if there is no such view. Nothing from the request gets into the HTML. */
export function composeView(path: string, readPart: (name: string) => string): string | undefined {
  const view = VIEWS.get(path);
  if (view === undefined) return undefined;
  const tabs = [...VIEWS].flatMap(([href, { title, parent }]) => {
    const current = href === (view.parent ?? path) ? ' aria-current="page"' : "";
    return parent === undefined ? `<a href="./${href}"${current}>${title}</a>` : [];
  });
  const head = [
    `<title>${view.title} · HAPTIC</title>`,
    ...view.styles.map((name) => `<link rel="stylesheet" href="${name}.css" />`),
    `<script type="module" src="${view.script}.js"></script>`,
  ];
  const slots: Readonly<Record<string, readonly string[]>> = { head, tabs, content: view.parts.map(readPart) };
  return readPart("index").replaceAll(/<!-- (head|tabs|content) -->/g, (_, slot: string) => slots[slot]!.join("\n"));
}
