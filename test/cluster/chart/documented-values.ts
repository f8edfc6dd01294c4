/** The Helm values that users copy: the examples of the guides on installing, and the library switches. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { argoValues } from "./gitops-guide.ts";
import { catalog, chart } from "./render.ts";

const defaults = parse(readFileSync(`${chart}/values.yaml`, "utf8"));
const isValue = (key) => key in defaults;

/** Turns `a.b=c` into `{a: {b: c}}`, within `values`. */
function assign(values, assignment) {
  const [path, text] = assignment.split("=");
  const keys = path.split(".");
  keys.slice(0, -1).reduce((map, key) => (map[key] ??= {}), values)[keys.at(-1)] = parse(text);
  return values;
}

/** A page's YAML blocks of values, and its lines with assignments such as `tls.source=helm`. The image is left out. */
function examplesOf(page) {
  const text = readFileSync(`${chart}/../../${page}`, "utf8");
  const blocks = Array.from(text.matchAll(/^ *```yaml\n(.*?)^ *```$/gms), ({ index, 1: body }) => ({
    index,
    values: /^ *apiVersion:/.test(body.replace(/^#.*\n/, "")) ? {} : parse(body),
  }));
  const lines = Array.from(text.matchAll(/^.+$/gm), ({ index, 0: line }) => ({
    index,
    values: Array.from(line.matchAll(/(?:`|--set )((\w+)\.[\w.]+=[\w./-]+)/g))
      .filter((match) => isValue(match[2]))
      .reduce((values, match) => assign(values, match[1]), {}),
  }));
  return [...blocks, ...lines]
    .map(({ index, values }) => ({
      name: `${page}:${text.slice(0, index).split("\n").length}`,
      values: Object.fromEntries(Object.entries(values).filter(([key]) => key !== "image")),
    }))
    .filter(({ values }) => Object.keys(values).length > 0);
}

function valuesFile(purpose) {
  const name = `values-${purpose}.yaml`;
  return { name, values: parse(readFileSync(`${chart}/${name}`, "utf8")) };
}

export const examples = [
  ...["docs/guides/install.md", "docs/guides/expose.md"].flatMap(examplesOf),
  { name: "the Argo CD Application", values: argoValues },
  valuesFile("small"),
];

/** These need a cloud, larger nodes or other operators, so no test installs them. */
export const productionExamples = [
  ...["production", "load-balancers", "cloudflare", "sizing"].flatMap((name) => examplesOf(`docs/guides/${name}.md`)),
  ...["production", "eks", "gke", "aks", "metallb"].map(valuesFile),
];

const entryOf = (name) => catalog.find((entry) => entry.name === name);
const requirementsOf = ({ requires = [] }) => requires.flatMap((name) => [name, ...requirementsOf(entryOf(name))]);

export function switched(switches) {
  const entries = Object.entries(switches);
  return {
    name: entries.map(([key, enabled]) => `${key} ${enabled ? "on" : "off"}`).join(", "),
    values: {
      controller: { templateLibraries: Object.fromEntries(entries.map(([key, on]) => [key, { enabled: on }])) },
    },
  };
}

/**
 * Each library in the state that is not its default. `dependents` are the default libraries that need it: the chart
 * rejects the switch alone, so `values` turns them off too.
 */
export const switches = catalog
  .filter(({ name }) => name !== "base")
  .map(({ name, valuesKey, enabled }) => {
    const dependents = catalog
      .filter((entry) => entry.enabled && requirementsOf(entry).includes(name))
      .map((entry) => entry.valuesKey);
    const off = Object.fromEntries(dependents.map((key) => [key, false]));
    return { valuesKey, dependents, ...switched({ [valuesKey]: !enabled && dependents.length === 0, ...off }) };
  });

const allBut = (...keys) => ({
  ...switched(Object.fromEntries(catalog.map(({ valuesKey }) => [valuesKey, !keys.includes(valuesKey)]))),
  name: `every library${keys.map((key) => ` but ${key}`).join("")}`,
});

/** Libraries that extend one that is off. */
export const combinations = [
  allBut("gateway", "sharedAddress", "clusterTrustBundles"),
  switched({ ingress: false, hapticAnnotations: false, zoneAwareRouting: true }),
];

export const rareCombinations = [
  allBut(),
  switched({ gateway: false, hapticAnnotations: false }),
  ...["nginxIngress", "haproxytech", "haproxyIngress", "governance"].map((key) =>
    switched({ gateway: false, hapticAnnotations: false, [key]: true }),
  ),
  switched({ ingress: false, hapticAnnotations: false, gateway: false }),
];
