/** Renders an entry of a kustomization's `helmCharts`, so that Kustomize itself needs no permission to run programs. */
import { join } from "node:path/posix";
import type { LoadedObject } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import { stringsAt } from "../../input/model/references.ts";
import type { Build, Subject } from "./build.ts";
import { pullChart, readChart, readChartFile } from "./charts.ts";
import { type Fields, recordAt, textAt } from "./fields.ts";
import { renderChart } from "./helm.ts";

const KNOWN_FIELDS = [
  "name",
  "repo",
  "version",
  "releaseName",
  "namespace",
  "valuesFile",
  "valuesInline",
  "valuesMerge",
  "additionalValuesFiles",
  "apiVersions",
  "kubeVersion",
  "includeCRDs",
  "skipTests",
  "skipHooks",
  "debug",
];

export async function inflateChart(
  build: Build,
  owner: Subject,
  directory: string,
  kustomization: Fields,
  entry: Fields,
): Promise<LoadedObject[]> {
  build.omitUnknownFields(owner, "helmCharts", entry, KNOWN_FIELDS);
  const readAll = (key: string): string[] =>
    stringsAt(entry, key).map((path) => build.readText(build.resolve(directory, path)));
  const [valuesFile] = readAll("valuesFile");
  const additional = readAll("additionalValuesFiles");
  const name = textAt(entry, "name") ?? "";
  const repository = textAt(entry, "repo");
  const version = textAt(entry, "version");
  const home = textAt(kustomization, "helmGlobals.chartHome") ?? "charts";
  const local = join(home, repository && version ? `${name}-${version}` : "", name);
  const chart =
    repository === undefined || build.tree.isDirectory(join(directory, local))
      ? await readChart(build, build.resolve(directory, local))
      : await pullChart(build, { repository, name, version });

  const inline = formatYaml(recordAt(entry, "valuesInline"));
  let values = [valuesFile ?? "", inline];
  if (entry["valuesMerge"] === "merge") values = [inline, valuesFile ?? readChartFile(chart, "values.yaml") ?? ""];
  if (entry["valuesMerge"] === "replace" && entry["valuesInline"]) values = [inline];
  return renderChart(build, chart, {
    name: textAt(entry, "releaseName") ?? "release-name",
    namespace: textAt(entry, "namespace") ?? textAt(kustomization, "namespace"),
    values: [...values, ...additional],
    flags: entry["skipHooks"] === true ? ["--no-hooks"] : [],
    kubeVersion: textAt(entry, "kubeVersion"),
    apiVersions: stringsAt(entry, "apiVersions"),
    position: valuesFile ? { file: join(directory, textAt(entry, "valuesFile")!), line: 1 } : owner.position,
  });
}
