/** The templates of an assembled specification, as the template engine takes them. */
import type { TemplateSource } from "../../common/template-source.ts";
import type { Assembled, TemplateField } from "./assemble.ts";
import type { LoadedObject } from "./files.ts";
import { renameSettings } from "./own-annotations/accesses.ts";
import { type ConfigProblem, fieldPath, objectName, type SourcePosition } from "./problems.ts";
import type { PostProcessor } from "./types.ts";

/** A template whose origin is always known. */
export interface ConfigTemplate extends TemplateSource {
  readonly origin: NonNullable<TemplateSource["origin"]>;
  /** The HAProxyTemplateConfig that includes the template. */
  readonly configuration?: string;
  /** Source locations of each post-processor's parameters. */
  readonly processors?: readonly Readonly<Record<string, SourcePosition>>[];
}

export const MAIN_TEMPLATE = "haproxy.cfg";

/** The prefix of a template's name, by the spec field that defines it. Snippets have none. */
export const NAME_PREFIX: Readonly<Record<TemplateField, string>> = {
  templateSnippets: "",
  maps: "map:",
  files: "file:",
  sslCertificates: "cert:",
  k8sResources: "k8s:",
};

/**
 * Returns all templates: the main one first, then by name. If an object in `files` has the same text in the same field,
 * the origin includes its file and line.
 */
export function toTemplateSources(
  assembled: Assembled,
  files: readonly LoadedObject[] = [],
): readonly ConfigTemplate[] {
  const { spec, ownSettings } = assembled;
  const onDisk = new Map(files.map((loaded) => [objectName(loaded.object), loaded]));
  const sources: ConfigTemplate[] = [];
  const add = (name: string, field: string, text: string, processors: readonly PostProcessor[] = []): void => {
    const origin = assembled.origins.get(field);
    if (origin === undefined) return;
    const templates = onDisk.get(origin.object)?.templates;
    const loaded = templates?.get(field);
    const locations = loaded?.text === text ? positions(templates!, field, processors) : [];
    sources.push({
      name,
      text: ownSettings?.snippets.includes(name) ? renameSettings(text, ownSettings.names) : text,
      ...(assembled.bundled?.includes(origin.object) === true && { isBundled: true }),
      configuration: assembled.object,
      origin: { ...origin, field, ...(loaded !== undefined && loaded.text === text ? loaded.position : {}) },
      ...(locations.length > 0 && { processors: locations }),
    });
  };
  if (spec.haproxyConfig !== undefined) {
    const { template, postProcessing } = spec.haproxyConfig;
    add(MAIN_TEMPLATE, "spec.haproxyConfig.template", template, postProcessing);
  }
  const named: ConfigTemplate[] = sources.splice(1);
  for (const field of Object.keys(NAME_PREFIX) as TemplateField[]) {
    for (const [name, entry] of Object.entries(spec[field] ?? {})) {
      const processors = "postProcessing" in entry ? entry.postProcessing : undefined;
      add(`${NAME_PREFIX[field]}${name}`, fieldPath("spec", field, name, "template"), entry.template, processors);
    }
  }
  named.push(...sources.splice(spec.haproxyConfig === undefined ? 0 : 1));
  return [...sources, ...named.sort((a, b) => (a.name < b.name ? -1 : 1))];
}

/** A warning about the text at `offset` in a template. */
export function warningAt({ text, origin }: ConfigTemplate, offset: number, message: string): ConfigProblem {
  const templateLine = text.slice(0, offset).split("\n").length;
  return { kind: "ignored", object: origin.object, field: origin.field, message, templateLine };
}

/** Positions of processors' parameters, where the file holds the same text. */
function positions(
  templates: LoadedObject["templates"],
  field: string,
  processors: readonly PostProcessor[],
): Readonly<Record<string, SourcePosition>>[] {
  const entry = field.replace(/\.template$/, "");
  return processors.map(({ params }, index) =>
    Object.fromEntries(
      Object.entries(params).flatMap(([name, text]) => {
        const held = templates.get(`${entry}.postProcessing[${index}].params.${name}`);
        return held?.text === text ? [[name, held.position]] : [];
      }),
    ),
  );
}
