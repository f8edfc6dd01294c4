/** Generates the Applications of an Argo CD ApplicationSet, as far as the repository determines them. */
import { basename, dirname, join, matchesGlob } from "node:path/posix";
import { isRecord } from "../../../common/json.ts";
import type { LoadedObject } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import type { Build } from "../build/build.ts";
import {
  type Fields,
  mapTexts,
  mergeFields,
  omit,
  parseAll,
  parseFields,
  recordAt,
  recordsAt,
  textAt,
} from "../build/fields.ts";
import { parseOutput } from "../build/helm.ts";
import { BuildError } from "../build/tools.ts";
import { matchesAcrossSlashes } from "./argo-application.ts";
import { defineForHelm } from "./argo-functions.ts";
import { type Scope, subjectOf } from "./scope.ts";
import { withPosition } from "../../input/loading.ts";

export const LOCAL_CLUSTER = { name: "in-cluster", server: "https://kubernetes.default.svc" };
const PLACEHOLDER = /\{\{\s*([^{}\s]+)\s*\}\}/g;

const normalize = (name: string): string => name.toLowerCase().replaceAll(/[^-.a-z\d]/g, "-");

/** Helm has the same template language, and nearly the same functions. */
async function evaluateWithHelm({ tools }: Build, text: string, parameters: Fields): Promise<string> {
  const files = new Map([
    ["Chart.yaml", formatYaml({ apiVersion: "v2", name: "template", version: "1.0.0" })],
    ["values.yaml", formatYaml({ parameters })],
    ["templates/_text.tpl", defineForHelm(text)],
    ["templates/result.yaml", 'text: {{ include "text" .Values.parameters | toJson }}'],
  ]);
  return textAt(parseFields(await tools.helmTemplate(["."], files), "its template"), "text") ?? "";
}

class Generator {
  readonly #build: Build;
  readonly #isGoTemplate: boolean;

  constructor(build: Build, isGoTemplate: boolean) {
    this.#build = build;
    this.#isGoTemplate = isGoTemplate;
  }

  #fillText(text: string, parameters: Fields): string {
    return text.replaceAll(PLACEHOLDER, (placeholder, name: string) => {
      if (this.#isGoTemplate) {
        return (name.startsWith(".") ? textAt(parameters, name.slice(1)) : undefined) ?? placeholder;
      }
      const flat = parameters[name];
      return typeof flat === "string" ? flat : (textAt(parameters, name) ?? placeholder);
    });
  }

  async evaluate(template: Fields, parameters: Fields): Promise<Fields> {
    const results = new Map<string, string>();
    mapTexts(template, (text) => {
      results.set(text, this.#fillText(text, parameters));
      return text;
    });
    for (const [text, result] of results) {
      if (this.#isGoTemplate && result.includes("{{")) {
        results.set(text, await evaluateWithHelm(this.#build, text, parameters));
      }
    }
    return mapTexts(template, (text) => results.get(text)!) as Fields;
  }

  #describePath(git: Fields, path: string, filename = ""): Fields {
    const prefix = textAt(git, "pathParamPrefix");
    const segments = path.split("/");
    const names = {
      basename: basename(path),
      basenameNormalized: normalize(basename(path)),
      filename,
      filenameNormalized: normalize(filename),
    };
    if (this.#isGoTemplate) {
      const parameters = { path: { path, segments, ...names } };
      return prefix === undefined ? parameters : { [prefix]: parameters };
    }
    const key = prefix === undefined ? "path" : `${prefix}.path`;
    return {
      [key]: path,
      ...Object.fromEntries(segments.map((segment, index) => [`${key}[${index}]`, segment])),
      ...Object.fromEntries(Object.entries(names).map(([name, value]) => [`${key}.${name}`, value])),
    };
  }

  #generateFromGit(git: Fields): Fields[] {
    const { tree } = this.#build;
    const select = (key: string, paths: readonly string[], matches: typeof matchesGlob): string[] =>
      paths.filter((path) => {
        const rules = recordsAt(git, key).filter((rule) => matches(path, join(textAt(rule, "path") ?? "", ".")));
        return rules.length > 0 && !rules.some(({ exclude }) => exclude === true);
      });
    const directories = select("directories", tree.directories, matchesGlob);
    const files = select("files", tree.list("."), matchesAcrossSlashes);
    if (directories.length + files.length === 0) {
      throw new BuildError("its Git generator matches nothing in this repository");
    }
    const readFile = (file: string): Fields[] => {
      const [content = {}] = parseAll(this.#build.readParameters(file), file);
      return [content]
        .flat()
        .filter(isRecord)
        .map((each) => ({ ...each, ...this.#describePath(git, dirname(file), basename(file)) }));
    };
    return [...directories.map((path) => this.#describePath(git, path)), ...files.flatMap(readFile)];
  }

  async #generateMatrix([first = {}, second = {}]: readonly Fields[]): Promise<Fields[]> {
    const results: Fields[] = [];
    for (const left of await this.generate(first)) {
      for (const right of await this.generate(await this.evaluate(second, left))) {
        results.push(mergeFields(right, left));
      }
    }
    return results;
  }

  /** Returns the parameters of each Application. */
  async generate(generator: Fields): Promise<Fields[]> {
    const kind = Object.keys(generator).join(" with ");
    const options = recordAt(generator, kind);
    if (kind === "matrix") return this.#generateMatrix(recordsAt(options, "generators"));
    if (kind === "list") {
      return [
        ...recordsAt(options, "elements"),
        ...parseAll(textAt(options, "elementsYaml") ?? "", "elementsYaml")
          .flat()
          .filter(isRecord),
      ];
    }
    // Without a selector, Argo CD's own cluster is among the results, and stands for the others.
    const isEveryCluster = kind === "clusters" && !options["selector"];
    if (kind !== "git" && !isEveryCluster) throw new BuildError(`its generator (${kind}) is not evaluated`);
    const results = isEveryCluster
      ? [{ ...LOCAL_CLUSTER, nameNormalized: LOCAL_CLUSTER.name }]
      : this.#generateFromGit(options);
    if (!options["values"]) return results;
    return Promise.all(
      results.map(async (each) => ({ ...each, values: await this.evaluate(recordAt(options, "values"), each) })),
    );
  }
}

export async function renderApplicationSet(outer: Build, _scope: Scope, set: LoadedObject): Promise<LoadedObject[]> {
  const { apiVersion, metadata } = set.object;
  const spec = recordAt(set.object, "spec");
  const results = recordsAt(spec, "generators").map((entry) =>
    outer.attempt(subjectOf(set), { spec: omit(spec, ["generators"]), generator: entry }, async (build) => {
      const generator = new Generator(build, spec["goTemplate"] === true);
      const template = mergeFields(recordAt(spec, "template"), recordAt(Object.values(entry)[0], "template"));
      const applications: LoadedObject[] = [];
      for (const parameters of await generator.generate(entry)) {
        const filled = await generator.evaluate({ template, patch: spec["templatePatch"] }, parameters);
        const patched = mergeFields(
          recordAt(filled, "template"),
          parseFields(textAt(filled, "patch") ?? "", "templatePatch"),
        );
        const application = mergeFields(patched, {
          apiVersion,
          kind: "Application",
          metadata: { namespace: metadata.namespace },
        });
        applications.push(
          ...parseOutput(formatYaml(application)).map(({ object }) => withPosition(object, set.position)),
        );
      }
      return applications;
    }),
  );
  return (await Promise.all(results)).flat();
}
