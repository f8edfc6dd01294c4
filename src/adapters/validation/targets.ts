/** The outputs of one render, by the target names that assertions use. */
import { MAIN_TEMPLATE, type SourcePosition } from "../../engine/config/index.ts";
import { formatYaml } from "../../engine/manifest/index.ts";
import { canonicalJson, findWithDefaults, joinBlocks } from "../../engine/plan/index.ts";
import type { FileKind, PlanFile } from "../../engine/plan/types.ts";
import { type ExplainedFile, type RenderResult, sanitizeName } from "../../engine/render/index.ts";
import { DefinitionError } from "./definition-error.ts";
import type { RequestSubject } from "./types.ts";

export const RENDERING_ERROR = "rendering_error";

export interface Output {
  readonly text: string;
  /** The text may hold a private key, so failures do not quote it. */
  readonly secret?: boolean;
  /** A file's path below the base directory. */
  readonly path?: string;
}

const PREFIXES: Readonly<Record<FileKind, string>> = {
  config: "",
  map: "map:",
  cert: "cert:",
  ca: "cert:",
  crtlist: "crt-list:",
  general: "file:",
};
/** These targets match only files that are published as Secrets. */
const SECRET_PREFIXES: Readonly<Partial<Record<FileKind, string>>> = { map: "sensitive-map:", general: "secret:" };
const TARGET =
  /^(haproxy\.cfg|events|(backend|map|file|cert|crt-list|secret|sensitive-map|k8s):.+|status:[^/]*\/.+:(rendered|deployed|enforced|lagging|renderFailed|deployFailed))$/;
const FORMS =
  "haproxy.cfg, backend:NAME, map:NAME, file:NAME, cert:NAME, crt-list:NAME, secret:NAME, sensitive-map:NAME, k8s:NAME, status:NAMESPACE/NAME:PHASE, events or rendering_error";

function* effectOutputs(result: RenderResult, k8sTemplates: readonly string[]): Generator<[string, Output]> {
  const { effects } = result;
  const events = result.events.map(
    ({ object: { apiVersion, kind, namespace, name }, reason, message }) =>
      `Warning ${reason} ${apiVersion} ${kind} ${namespace}/${name}: ${message}\n`,
  );
  yield ["events", { text: events.sort().join("") }];
  const resources = Map.groupBy(effects.resources.values(), ({ template }) => template);
  for (const template of k8sTemplates) {
    const objects = (resources.get(template) ?? []).map(({ object }) => object);
    yield [
      `k8s:${template}`,
      { text: objects.map(formatYaml).join("---\n"), secret: objects.some(({ kind }) => kind === "Secret") },
    ];
  }
  // Objects of different kinds can share a name. Each gets one line.
  const statuses = effects.statusPatches.values().flatMap(({ object, variants }) =>
    // The target `deployed` falls back to the `enforced` status variant, which the bundled libraries write instead of
    // `deployed`.
    Object.entries({ ...("enforced" in variants && { deployed: variants.enforced }), ...variants }).map(
      ([phase, status]) => ({
        target: `status:${object.namespace}/${object.name}:${phase}`,
        status,
      }),
    ),
  );
  for (const [target, group] of Map.groupBy(statuses, (each) => each.target)) {
    yield [target, { text: group.map(({ status }) => canonicalJson(status)).join("\n") }];
  }
}

function findBackend({ text, secret = false }: Output = { text: "" }, name: string): Output | undefined {
  // Comments at the end of a section introduce the next one.
  const sections = findWithDefaults(text, "backend", name).map((section) => section.replace(/(?:\n(?:#.*)?)+$/, "\n"));
  return sections.length === 0 ? undefined : { text: sections.join(""), secret };
}

export class Rendered {
  /**
   * False if a template that produces a whole file or resource failed. If a snippet fails for one object, the rest of
   * the output remains.
   */
  readonly hasOutput: boolean;
  readonly files: readonly PlanFile[];
  readonly outputs = new Map<string, Output>();
  readonly #secrets = new Map<string, Output>();
  /** All errors with their source locations; empty when there is none. */
  readonly error: string;
  /** The value that caused the first error, if it is a setting. */
  readonly settingPosition: SourcePosition | undefined;

  /** Renders again to find the origin of each line. */
  readonly trace: () => Promise<readonly ExplainedFile[]>;

  readonly source: Pick<RequestSubject, "outcome" | "context" | "service" | "extraContext">;

  constructor(
    source: Rendered["source"],
    k8sTemplates: readonly string[],
    trace: (files: readonly PlanFile[]) => Promise<readonly ExplainedFile[]>,
  ) {
    const { result, problems, isolated } = source.outcome;
    this.source = source;
    this.trace = () => trace(this.files);
    const errors = [...problems, ...isolated.map(({ problem }) => problem)];
    this.hasOutput = result !== undefined;
    this.error = [...new Set(errors.map(({ text }) => text))].join("\n");
    this.settingPosition = errors[0]?.origin?.field.startsWith("spec.templatingSettings.") ? errors[0].file : undefined;
    this.files = [...(result?.plan.files.entries() ?? [])].map(([, file]) => file);
    for (const { kind, path, blocks, secret } of this.files) {
      const target = kind === "config" ? MAIN_TEMPLATE : PREFIXES[kind] + path.slice(path.indexOf("/") + 1);
      const output = { text: joinBlocks(blocks).toString("utf8"), secret, path };
      this.outputs.set(target, output);
      if (secret && kind in SECRET_PREFIXES) {
        this.#secrets.set(SECRET_PREFIXES[kind] + target.slice(PREFIXES[kind].length), output);
      }
    }
    if (result !== undefined) {
      for (const [target, output] of effectOutputs(result, k8sTemplates)) this.outputs.set(target, output);
    }
    // Messages only: a pattern must not match the template source that the full text quotes.
    this.outputs.set(RENDERING_ERROR, { text: errors.map(({ message }) => message).join("\n") });
  }

  /** A file may also be named by its path, or by its name before sanitizing. Throws DefinitionError. */
  find(target: string): Output | undefined {
    const exact = this.outputs.get(target) ?? this.#secrets.get(target);
    if (exact !== undefined) return exact;
    if (!TARGET.test(target)) throw new DefinitionError(`unknown target "${target}"; use ${FORMS}`);
    const prefix = target.slice(0, target.indexOf(":") + 1);
    const name = target.slice(prefix.length);
    if (prefix === "backend:") return findBackend(this.outputs.get(MAIN_TEMPLATE), name);
    const candidates = [...this.outputs, ...this.#secrets].filter(([key]) => key.startsWith(prefix));
    const found = candidates.find(
      ([key, { path }]) =>
        path !== undefined && (key === prefix + sanitizeName(name) || `/${name}`.endsWith(`/${path}`)),
    );
    return found?.[1];
  }

  /** As `find`, but also throws if the target was not rendered. */
  get(target: string): Output {
    const found = this.find(target);
    if (found !== undefined) return found;
    const prefix = target.slice(0, target.indexOf(":") + 1);
    if (prefix === "backend:") {
      throw new DefinitionError(`${target} was not rendered; --dump-rendered shows all backends`);
    }
    const candidates = [...this.outputs, ...this.#secrets].filter(([key]) => key.startsWith(prefix));
    throw new DefinitionError(
      `${target} was not rendered; available: ${candidates.map(([key]) => key).join(", ") || "none"}`,
    );
  }
}
