/** The manifests of docs/guides/gitops.md. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { chart } from "./render.ts";

const page = readFileSync(join(chart, "../../docs/guides/gitops.md"), "utf8");
const objects = [...page.matchAll(/^```yaml\n([^]*?)^```/gm)].flatMap(([, text]) =>
  parseAllDocuments(text).map((each) => each.toJS()),
);

export const documented = (kind) => objects.find((object) => object.kind === kind);
export const argoValues = documented("Application").spec.source.helm.valuesObject;
