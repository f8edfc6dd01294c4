/** Compiles and renders the configuration that `explain`, `routes` and `doctor` examine. */
import { MAIN_TEMPLATE, PODS_ALIAS } from "../../engine/config/index.ts";
import { createSubject } from "../../toolkit/deployment/index.ts";
import type { Subject } from "../../diagnosis/explain/index.ts";
import { capabilitiesOf, createChecker, createSpawner, type LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import { type ExternalSource, type RenderContext, traceOrigins } from "../../engine/render/index.ts";
import type { Content } from "./cluster-content.ts";
import { compile } from "../../toolkit/input/compile.ts";
import { InputError } from "../../common/input-error.ts";
import { ofTemplate } from "../../toolkit/input/problems.ts";
import { withProgress } from "../output/progress.ts";
import { shortenPath } from "../render/explain-lines.ts";

/**
 * Without `haproxy`, the render is for the default version and is not checked. Throws InputError if the configuration
 * does not render, and no files are deployed.
 */
export async function renderSubject(
  { loaded, stores, schemas, deployment, prediction }: Content,
  haproxy: LocatedHaproxy | undefined,
  external: Record<string, ExternalSource>,
  runLua = false,
): Promise<Subject> {
  const program = await compile({ ...loaded, schemas });
  const snapshot = stores.snapshot();
  const context: RenderContext = {
    snapshot,
    haproxyPods: snapshot.alias(PODS_ALIAS),
    capabilities: capabilitiesOf(haproxy?.version ?? "3.4", haproxy?.features),
    renderMode: "reconcile",
    external,
  };
  const locate = async (plan: RenderPlan, accepted: RenderContext, line: number): Promise<string | undefined> => {
    const [config] = await traceOrigins([plan.files.get(MAIN_TEMPLATE)!], program, accepted);
    const origin = config!.lines[line - 1]?.origin;
    if (origin?.file === undefined) return origin && `line ${origin.line} of ${origin.template}`;
    return `${shortenPath(origin.file)}:${origin.fileLine}`;
  };
  const spawner = createSpawner();
  const checker = haproxy && createChecker({ binary: haproxy.path, spawner });
  try {
    const subject = await withProgress("Rendering", () =>
      createSubject(
        {
          spec: loaded.spec,
          service: program.createService(),
          context,
          checker,
          deployment,
          prediction,
          runLua,
          locate,
        },
        new AbortController().signal,
      ),
    );
    if (subject.outcome.result === undefined) throw new InputError(subject.outcome.problems.map(ofTemplate));
    return subject;
  } finally {
    await checker?.close();
    await spawner.close();
  }
}
