/** `haptic preflight --resources`: renders the release with the user's objects and validates the result. */
import { PODS_ALIAS } from "../../engine/config/index.ts";
import { capabilitiesOf, loadsLua } from "../../adapters/haproxy/index.ts";
import { compile } from "../../toolkit/input/compile.ts";
import { findHaproxy } from "../input/haproxy.ts";
import { httpSources } from "../input/http.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { loadStores } from "../../toolkit/input/resources.ts";
import { say } from "../output/print.ts";
import { check } from "../render/check.ts";
import { printReport } from "../render/report.ts";

/**
 * Returns false if the controller would refuse to serve an object or HAProxy rejects the output. With `strict`, also if
 * an object would get an Event.
 */
export async function checkResources(
  loaded: Loaded,
  { haproxy: wanted, strict }: { readonly haproxy: string | undefined; readonly strict: boolean },
): Promise<boolean> {
  const haproxy = await findHaproxy(wanted, { needsLua: loadsLua(loaded.spec) });
  const { stores, notes, warnings } = loadStores(loaded);
  const snapshot = stores.snapshot();
  const httpNotes: string[] = [];
  const outcome = await (await compile(loaded)).createService().render(
    {
      snapshot,
      haproxyPods: snapshot.alias(PODS_ALIAS),
      capabilities: capabilitiesOf(haproxy.version, haproxy.features),
      renderMode: "reconcile",
      external: httpSources(false, (note) => httpNotes.push(note)),
    },
    new AbortController().signal,
  );
  const { result } = outcome;
  const exitCode = printReport({
    form: "text",
    resources: loaded.resources,
    outcome,
    verdict: result && (await check([...result.plan.files.values()], haproxy)),
    warnings: warnings.filter((warning) => !loaded.warnings.includes(warning)),
    // The input includes the release's own Deployments and roles, so omit the notes about unwatched objects.
    notes: [...notes.filter((note) => !note.includes("not watched by the configuration")), ...httpNotes],
    files: [],
    objects: [],
    errorOrigins: [],
    profile: undefined,
    directory: undefined,
    single: false,
    explained: undefined,
  });
  const failsStrict = strict && (result?.events.length ?? 0) > 0;
  if (failsStrict) say("--strict: failed because of the Events above");
  return exitCode === 0 && !failsStrict;
}
