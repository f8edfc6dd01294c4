/** Lists the root templates of a configuration: those that produce a whole file or Kubernetes objects. */
import type { FileKind } from "../../plan/types.ts";
import type { PathResolver } from "../globals/path-resolver.ts";
import { PostProcessing } from "../postprocess/pipeline.ts";
import type { NodeId } from "../state/nodes.ts";
import type { CompileOptions, RenderSource, RootEntry } from "./spec.ts";

export const MAIN = "haproxy.cfg";

export interface Root {
  /** Its `template` field is the name under which the template is compiled, such as `haproxy.cfg` or `map:host.map`. */
  readonly id: NodeId;
  /** The template's key in the configuration, such as `host.map` in `spec.maps`. */
  readonly name: string;
  /** The path of the output file. A `k8sResources` template writes no file, so this is its compiled name. */
  readonly path: string;
  readonly kind: FileKind | "resources";
  readonly entry: RootEntry;
  readonly processing: PostProcessing | undefined;
}

/**
 * Lists the root templates: haproxy.cfg first, then maps, files, certificates and Kubernetes resources, each sorted by
 * name.
 */
export function listRoots({ spec, sources }: CompileOptions, paths: PathResolver): Root[] {
  const roots: Root[] = [];
  const add = (template: string, name: string, path: string, kind: Root["kind"], entry: RootEntry): void => {
    // `order` is compared as text: "\0" sorts roots before snippets, and the padding keeps them in this list's order.
    const id: NodeId = { kind: "root", order: `\0${String(roots.length).padStart(6, "0")}`, template };
    roots.push({ id, name, path, kind, entry, processing: compileProcessors(template, entry, sources) });
  };
  add(MAIN, MAIN, MAIN, "config", spec.haproxyConfig ?? {});
  for (const [prefix, kind, entries = {}] of [
    ["map", "map", spec.maps],
    ["file", "general", spec.files],
    ["cert", "cert", spec.sslCertificates],
    ["k8s", "resources", spec.k8sResources],
  ] as const) {
    for (const name of Object.keys(entries).sort()) {
      const template = `${prefix}:${name}`;
      add(template, name, kind === "resources" ? template : paths.resolve(name, prefix), kind, entries[name]!);
    }
  }
  return roots;
}

function compileProcessors(
  template: string,
  { postProcessing = [] }: RootEntry,
  sources: readonly RenderSource[],
): PostProcessing | undefined {
  if (postProcessing.length === 0) return undefined;
  const { origin, processors: locations } = sources.find((source) => source.name === template) ?? {};
  return new PostProcessing(postProcessing, template === MAIN, (index, parameter) => ({
    name: `${template} postProcessing[${index}]`,
    text: "",
    ...(origin !== undefined && {
      origin: {
        object: origin.object,
        field: `${origin.field.replace(/\.template$/, "")}.postProcessing[${index}]${parameter === undefined ? "" : `.params.${parameter}`}`,
        ...locations?.[index]?.[parameter ?? ""],
      },
    }),
  }));
}
