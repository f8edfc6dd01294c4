/**
 * Prepares what `explain` examines. The objects are always rendered with the controller's isolation, because only a
 * render has their warnings and the sources of their steps. The files come from the deployment, if there is one.
 */
import { type HAProxyTemplateConfigSpec, MAIN_TEMPLATE } from "../../engine/config/index.ts";
import { type IsolatedRender, type QuarantinedObject, renderOnce } from "../../controller/index.ts";
import type { Checker } from "../../adapters/haproxy/index.ts";
import { joinBlocks, type RenderPlan } from "../../engine/plan/index.ts";
import { deployedStateFromPlan, type RenderContext, type RenderService } from "../../engine/render/index.ts";
import { type KubeObject, type ObjectKey, originalOf } from "../../engine/stores/index.ts";
import type { Basis } from "../../diagnosis/explain/basis.ts";
import type { Subject } from "../../diagnosis/explain/explanation.ts";
import { findForeignScripts, isolateConfig, nameOf } from "../../diagnosis/explain/index.ts";
import { partialOutcome } from "../../diagnosis/routes/index.ts";
import type { Deployment } from "./read.ts";
import type { Prediction } from "./tenant/prediction.ts";

export interface SubjectOptions {
  readonly spec: HAProxyTemplateConfigSpec;
  readonly service: RenderService;
  readonly context: RenderContext;
  /** Without it, no object is checked by HAProxy. */
  readonly checker: Checker | undefined;
  /** Undefined if the objects come from files, or for a tenant. */
  readonly deployment: Deployment | undefined;
  readonly prediction?: Prediction | undefined;
  /** Allows HAProxy's check to run code that is not bundled. */
  readonly runLua: boolean;
  /** Finds the template position that wrote a line of haproxy.cfg. */
  readonly locate: (plan: RenderPlan, context: RenderContext, line: number) => Promise<string | undefined>;
}

export const PODS_UNCHECKED = "Whether the pods accept connections and pass their health checks.";

const MAX_NAMED = 3;
/** The sandbox drops these directives, but `haproxy -c` would load the code that they name. */
const LOADS_CODE = /^\s*["']?(lua-prepend-path|ssl-provider|ssl-engine)/m;

const nameSome = (names: readonly string[]): string =>
  names.slice(0, MAX_NAMED).join(", ") + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : "");

export function loadsForeignCode(plan: RenderPlan): boolean {
  const files = new Map([...plan.files.values()].map(({ path, blocks }) => [path, Buffer.from(joinBlocks(blocks))]));
  const config = files.get(MAIN_TEMPLATE)!.toString();
  return LOADS_CODE.test(config) || findForeignScripts(isolateConfig(config).scripts, files).length > 0;
}

/** Compares the content, because a published file does not keep its blocks. */
function listChangedFiles(deployed: RenderPlan, rendered: RenderPlan): string[] {
  const paths = new Set([...deployed.files.values(), ...rendered.files.values()].map(({ path }) => path));
  const read = (plan: RenderPlan, path: string): Uint8Array => joinBlocks(plan.files.get(path)?.blocks ?? []);
  return [...paths].filter((path) => Buffer.compare(read(deployed, path), read(rendered, path)) !== 0);
}

/** The served revisions, each with its places in the snapshot. */
function indexObjects({ snapshot }: RenderContext): Map<KubeObject, ObjectKey[]> {
  const keys = new Map<KubeObject, ObjectKey[]>();
  for (const alias of snapshot.aliases()) {
    for (const object of snapshot.alias(alias)?.list() ?? []) {
      const { namespace = "", name } = object.metadata;
      keys.set(object, [...(keys.get(object) ?? []), { alias, id: `${namespace}/${name}` }]);
    }
  }
  return keys;
}

function describeBasis({ deployment, prediction }: SubjectOptions): Basis {
  if (prediction !== undefined) return prediction.basis;
  if (deployment === undefined) return { source: "files", description: "a render of the given files" };
  if (deployment.published === undefined) {
    return { source: "cluster", description: "a render of the cluster's objects, which may not be deployed" };
  }
  const { namespace, name } = deployment.published.cfg.metadata;
  return { source: "deployed", description: `the deployed files and server states in HAProxyCfg ${namespace}/${name}` };
}

/** What is unknown about a render that stands in for the deployed files. */
function listRenderCaveats({ failure, quarantined }: IsolatedRender, options: SubjectOptions): string[] {
  const withoutHistory = options.deployment === undefined ? quarantined.map(({ object }) => nameOf(object)) : [];
  return [
    PODS_UNCHECKED,
    ...(withoutHistory.length > 0
      ? [`Earlier revisions of ${nameSome(withoutHistory)}. A cluster keeps serving one that was valid.`]
      : []),
    ...(failure === undefined ? [] : [`Whether a controller would deploy this. The check failed here: ${failure}`]),
  ];
}

function listDeployedCaveats(deployed: RenderPlan, rendered: RenderPlan | undefined): string[] {
  if (rendered === undefined) {
    return ["Events, Gateways' ports and the sources of steps: the configuration fails to render."];
  }
  const changed = listChangedFiles(deployed, rendered);
  if (changed.length === 0) return [];
  return [
    `Why the objects now render to other content in ${nameSome(changed)}. A change may not be published yet, or this render lacks a download, such as a key set without --fetch.`,
  ];
}

/** `outcome.result` is undefined if there are neither deployed nor rendered files. */
export async function createSubject(options: SubjectOptions, signal: AbortSignal): Promise<Subject> {
  const { spec, service, checker, deployment, runLua } = options;
  const published = deployment?.published;
  const notChecked = new Set((deployment ?? options.prediction)?.notChecked);
  const needsCheck = (plan: RenderPlan): boolean => {
    if (published !== undefined) return false;
    if (checker === undefined) {
      notChecked.add("Whether HAProxy accepts each object.");
      return false;
    }
    if (runLua || !loadsForeignCode(plan)) return true;
    notChecked.add(
      "Whether HAProxy accepts each object: its check would run code that is not bundled. Pass --run-lua.",
    );
    return false;
  };
  const render = await renderOnce(
    {
      spec,
      service,
      context: { ...options.context, deployed: published && deployedStateFromPlan(published.plan) },
      records: deployment?.records ?? [],
      check: (files) => checker!.check(files, signal),
      needsCheck,
    },
    signal,
  );
  const { context, quarantined } = render;
  const { result } = render.outcome;
  const caveats = published ? listDeployedCaveats(published.plan, result?.plan) : listRenderCaveats(render, options);
  const keys = indexObjects(context);
  const isSameConfig = !published || !result || !listChangedFiles(published.plan, result.plan).includes(MAIN_TEMPLATE);
  return {
    outcome: { ...withDeployedFiles(render.outcome, published?.plan), isolated: quarantined.map(toFault) },
    objects: [
      ...keys.keys().map(originalOf),
      ...quarantined.flatMap(({ object, serving }) => (serving === "nothing" ? object : [])),
    ],
    facts: {
      basis: describeBasis(options),
      notChecked: [...notChecked, ...caveats],
      quarantined,
      failing: published?.cfg.status?.failingBackends ?? [],
      backendFindings: published?.cfg.status?.backendFindings ?? [],
    },
    async renderWith(original, object) {
      const entries = keys.get(original)?.map(({ alias, id }) => ({ alias, id, object, stored: true }));
      if (entries === undefined) return undefined;
      return (await service.render({ ...context, snapshot: context.snapshot.overlay(entries) }, signal)).result?.plan;
    },
    locate: async (line) => (result && isSameConfig ? options.locate(result.plan, context, line) : undefined),
  };
}

type Outcome = Subject["outcome"];

/** Keeps the render's backends and effects, which are not published. */
function withDeployedFiles(outcome: Outcome, deployed: RenderPlan | undefined): Outcome {
  if (deployed === undefined) return outcome;
  const { result } = outcome;
  if (result === undefined) return partialOutcome(deployed, {});
  return { ...outcome, result: { ...result, plan: { ...result.plan, files: deployed.files } } };
}

/** A quarantined object in the form of a snippet's failure, which is how explanations list it. */
export function toFault({ object, message }: QuarantinedObject): Outcome["isolated"][number] {
  const problem = { code: "HAPTIC_E_CONFIG", template: "", line: 0, column: 0, message, text: message, chain: [] };
  return { source: "", id: "", object, problem };
}
