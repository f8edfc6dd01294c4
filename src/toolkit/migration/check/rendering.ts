/** Renders the input with the bundled libraries and the templates of the check. */
import { mergeAll, PODS_ALIAS } from "../../../engine/config/index.ts";
import { capabilitiesOf } from "../../../adapters/haproxy/index.ts";
import { joinBlocks } from "../../../engine/plan/index.ts";
import type { RenderResult } from "../../../engine/render/index.ts";
import { compile } from "../../input/compile.ts";
import { type Loaded, loadObjects } from "../../input/loading.ts";
import { loadStores } from "../../input/resources.ts";
import { InputError } from "../../../common/input-error.ts";
import { ofFile, ofTemplate } from "../../input/problems.ts";
import { describeObject } from "./findings.ts";
import type { Input, Rules } from "./types.ts";
import { configOf, type Settings } from "./values.ts";

export interface Options {
  readonly classes?: readonly string[];
  readonly accept?: readonly string[];
  readonly namespace?: string | undefined;
  /**
   * Default: the annotations of every supported controller are enabled, with the translated settings of the old
   * controller.
   */
  readonly settings?: Settings | undefined;
  /** The Helm values of a release of Go HAPTIC. */
  readonly goValues?: object | undefined;
  /** The Helm values of a release of ingress-nginx. */
  readonly nginxValues?: object | undefined;
  /** The Helm values of a release of Traefik. */
  readonly traefikValues?: object | undefined;
}

export function loadWithRules(
  input: Input,
  rules: Rules,
  { classes = [], namespace, settings }: Options,
  migration: object,
): Loaded {
  // The keys of findings come from Events, so paths stay short until `conclude`.
  const extraContext = {
    ...settings?.extraContext,
    settingsPath: "extraContext",
    migration: { classes, ...migration },
  };
  const spec = mergeAll([rules.spec, { templatingSettings: { extraContext } }]);
  // A grant can also let an Ingress reach another namespace.
  const grants = input.others.filter(({ object }) => object.kind === "ReferenceGrant");
  return loadObjects({ ...input, objects: [configOf(spec, settings), ...input.objects, ...grants] }, "the input", {
    bundled: [...rules.dialects, ...(settings?.libraries ?? [])],
    namespace,
  });
}

interface Rendered {
  readonly result: RenderResult;
  readonly warnings: readonly string[];
  /** The render errors of the checked objects, by object. */
  readonly failures: ReadonlyMap<string, string>;
}

/** The report and the requests of `--compare` are rendered for all objects at once, so their errors name none. */
function blameLargest({ objects }: Input, kind: string): InputError["problems"] {
  const sizes = objects
    .map(({ object }) => object)
    .filter((object) => object.kind === kind)
    .map((object) => ({ object, size: JSON.stringify(object).length }));
  const [largest] = sizes.sort((a, b) => b.size - a.size);
  if (largest === undefined) return [];
  const { namespace = "", name } = largest.object.metadata;
  const advice = `Split it if it has thousands of paths, or check fewer objects with --namespace or --class.`;
  return [
    ofFile(
      describeObject({ kind, namespace, name }),
      `The input is too large, and this is its largest ${kind}. ${advice}`,
    ),
  ];
}

/**
 * Throws if anything other than a checked object fails to render, because its missing Events would look like a pass.
 */
export async function render(
  loaded: Loaded,
  { subject }: Rules,
  input: Input,
  kinds: readonly string[] = [subject.kind],
): Promise<Rendered> {
  const { stores, warnings } = loadStores(loaded);
  const snapshot = stores.snapshot();
  const service = (await compile(loaded)).createService();
  const { result, problems, isolated } = await service.render(
    { renderMode: "reconcile", capabilities: capabilitiesOf("3.4"), snapshot, haproxyPods: snapshot.alias(PODS_ALIAS) },
    new AbortController().signal,
  );
  if (result !== undefined && isolated.every(({ object }) => kinds.includes(object.kind))) {
    const failures = isolated.map(({ object: { kind, metadata }, problem }): [string, string] => [
      describeObject({ kind, namespace: metadata.namespace ?? "", name: metadata.name }),
      problem.message,
    ]);
    // The templates are the check's own, which may use the libraries' internal names.
    const aboutInput = warnings.filter(({ field }) => field?.endsWith(".template") !== true);
    return { result, warnings: aboutInput.map(({ text }) => text), failures: new Map(failures) };
  }
  throw new InputError([
    ...(problems.some(({ code }) => code === "HAPTIC_E_TEMPLATE_LIMIT") ? blameLargest(input, subject.kind) : []),
    ...problems.map(ofTemplate),
    ...isolated.map(({ source, id, problem }) => ofFile(`${source} ${id}`, problem.message)),
  ]);
}

export const readJson = ({ plan }: RenderResult, name: string): unknown =>
  JSON.parse(joinBlocks(plan.files.get(`general/${name}`)!.blocks).toString());
