/** Loads files that may lack a complete configuration. */
import {
  CONFIG_KIND,
  type HAProxyTemplateConfig,
  LIBRARY_KIND,
  type LoadedFiles,
  type LoadedObject,
} from "../../engine/config/index.ts";
import { type Loaded, loadObjects, type LoadOptions } from "./loading.ts";

/** The object has not been validated yet, so its fields may hold anything. */
export const specOf = (loaded: LoadedObject | undefined): Partial<HAProxyTemplateConfig["spec"]> =>
  (loaded?.object["spec"] as object | undefined) ?? {};

export const refersTo = (config: LoadedObject | undefined, { object }: LoadedObject): boolean =>
  object.kind === LIBRARY_KIND &&
  [specOf(config).libraryRefs].flat().some((reference) => reference?.name === object.metadata.name);

/** A configuration gets the default libraries unless it or one of its own libraries has `haproxyConfig`. */
export function loadWithDefaults(files: LoadedFiles, name: string, options: LoadOptions): Loaded {
  const config = files.objects.find(({ object }) => object.kind === CONFIG_KIND);
  const members = [config, ...files.objects.filter((each) => refersTo(config, each))];
  const isComplete = members.some((member) => specOf(member).haproxyConfig !== undefined);
  const { bundled = [] } = options;
  return loadObjects(files, name, { ...options, bundled: isComplete ? bundled : ["default", ...bundled] });
}
