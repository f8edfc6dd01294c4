/**
 * Adds file positions to template errors. The controller reports only the object and field, but the user edits files.
 */
import { type LoadedObject, loadFiles } from "../../../engine/config/index.ts";

const DEFAULT_NAMESPACE = "default";
/** Matches the first line of an error: `haproxy.cfg:49:4: the template …`. */
const PROBLEM = /^\S.*?:(\d+):\d+: /;
/** Matches an error's origin line: `  in HAProxyTemplateConfig default/ingress spec.haproxyConfig.template`. */
const ORIGIN = /^ *in (\S+) (?:(\S+)\/)?(\S+) (spec\.\S.*)$/;

/** Appends `(FILE:LINE)` to each origin line whose object is defined in one of the folder's files. */
export function addSourceLocations(message: string, folder: string): string {
  let objects: readonly LoadedObject[] | undefined;
  let line = 1;
  return message
    .split("\n")
    .map((text) => {
      const match = PROBLEM.exec(text);
      if (match !== null) line = Number(match[1]);
      const origin = ORIGIN.exec(text);
      if (origin === null) return text;
      objects ??= loadFiles([folder], { recursive: true }).objects;
      const [, kind, namespace = DEFAULT_NAMESPACE, name, field = ""] = origin;
      const loaded = objects.find(
        ({ object }) =>
          object.kind === kind &&
          object.metadata.name === name &&
          (object.metadata.namespace ?? DEFAULT_NAMESPACE) === namespace,
      );
      const position = loaded?.templates.get(field)?.position;
      return position === undefined ? text : `${text} (${position.file}:${position.line + line - 1})`;
    })
    .join("\n");
}
