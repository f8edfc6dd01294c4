/** Renders the configuration that `haptic explain` examines. */
import { MAIN_TEMPLATE, PODS_ALIAS } from "../../config/index.ts";
import { capabilitiesOf, type LocatedHaproxy } from "../../haproxy/index.ts";
import { type ExternalSource, type RenderContext, traceOrigins } from "../../render/index.ts";
import { createStoreSet, type KubeObject, ObjectStore } from "../../stores/index.ts";
import type { SideContent } from "../diff/rendering.ts";
import { compile } from "../input/compile.ts";
import { InputError } from "../output/errors.ts";
import { ofTemplate } from "../output/problems.ts";
import { shortenPath } from "../render/explain-lines.ts";
import type { Subject } from "../../diagnosis/explain/index.ts";

/** Throws InputError if the configuration does not render. */
export async function renderSubject(
  { loaded, watches, stores: filled, schemas }: SideContent,
  haproxy: LocatedHaproxy,
  external: Record<string, ExternalSource>,
): Promise<Subject> {
  const program = await compile({ ...loaded, schemas });
  const service = program.createService();
  const stores = new Map(watches.map((watch) => [watch.alias, new ObjectStore(watch, watch.target.apiVersion)]));
  const set = createStoreSet(stores);
  const storeOf = new Map<KubeObject, ObjectStore>();
  for (const [alias, store] of stores) {
    for (const object of filled.snapshot().alias(alias)?.list() ?? []) {
      store.upsert(object);
      storeOf.set(object, store);
    }
  }
  const capabilities = capabilitiesOf(haproxy.version, haproxy.features);
  const context = (): RenderContext => {
    const snapshot = set.snapshot();
    return { snapshot, haproxyPods: snapshot.alias(PODS_ALIAS), capabilities, renderMode: "reconcile", external };
  };
  const { signal } = new AbortController();
  const outcome = await service.render(context(), signal);
  if (outcome.result === undefined) throw new InputError(outcome.problems.map(ofTemplate));
  const config = outcome.result.plan.files.get(MAIN_TEMPLATE)!;
  return {
    outcome,
    objects: [...storeOf.keys()],
    async renderWith(original, replacement) {
      storeOf.get(original)!.upsert(replacement);
      const { result } = await service.render(context(), signal);
      storeOf.get(original)!.upsert(original);
      return result?.plan;
    },
    async locate(line) {
      const origin = (await traceOrigins([config], program, context()))[0]!.lines[line - 1]?.origin;
      if (origin?.file === undefined) return origin && `line ${origin.line} of ${origin.template}`;
      return `${shortenPath(origin.file)}:${origin.fileLine}`;
    },
  };
}
