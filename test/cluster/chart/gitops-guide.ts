/** The manifests that the guides give for GitOps. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { chart } from "./render.ts";

export function readManifests(guide) {
  const page = readFileSync(join(chart, `../../docs/guides/${guide}.md`), "utf8");
  return [...page.matchAll(/^```yaml\n([^]*?)^```/gm)].flatMap(([, text]) =>
    parseAllDocuments(text).map((each) => each.toJS()),
  );
}

const healthChecks = parse(readFileSync(join(chart, "../../examples/argo-cd/health-checks.yaml"), "utf8"));
const objects = [...readManifests("gitops"), healthChecks];

export const targetingPolicies = readManifests("route-policies").filter(({ spec }) => spec?.targetRefs);
export const documented = (kind) => objects.find((object) => object.kind === kind);
export const argoValues = documented("Application").spec.source.helm.valuesObject;
