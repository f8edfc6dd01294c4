/** Reports the result of the last trial of an upgrade. */
import { getPath } from "../../../common/json.ts";
import { trialResultName } from "../../../common/trial.ts";
import { adviceFor, type Finding, nameOf } from "../../../diagnosis/findings/index.ts";
import { CONFIG_KIND } from "../../../engine/config/index.ts";
import { ifAllowed } from "../../input/cluster.ts";
import type { Release } from "../release.ts";

const FAILURES = new Set(["TrialWithdrawn", "TrialInconclusive"]);

async function readResult(release: Release): Promise<Finding[]> {
  const config = await release.config();
  const stored = await ifAllowed(
    release.get(release.target("v1", "configmaps"), trialResultName(config.metadata.name)),
  );
  if (stored === undefined) return [];
  const code = `Trial${String(getPath(stored, "data", "result"))}`;
  const cause = String(getPath(stored, "data", "message"));
  return [{ code, object: nameOf(CONFIG_KIND, config), cause, ...adviceFor(code) }];
}

export async function* checkTrial(release: Release): AsyncGenerator<Finding> {
  yield* (await readResult(release)).filter(({ code }) => FAILURES.has(code));
}

export async function listTrialNotes(release: Release): Promise<Finding[]> {
  return (await readResult(release)).filter(({ code }) => !FAILURES.has(code));
}
