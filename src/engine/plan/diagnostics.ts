/**
 * Relates the messages of HAProxy and of validator sidecars to the files of a plan. A plan is the output of one render:
 * haproxy.cfg, its other files and a description of its backends.
 */
import { joinBlocks } from "./tree/chunks.ts";
import { sectionKeyword } from "./structure.ts";
import type { RenderPlan, PlanFile } from "./types.ts";

export interface Location<File = PlanFile> {
  readonly file: File;
  readonly line: number | undefined;
}

/** Files of the plan that an alert names, by absolute or relative path. */
export function findLocations<File = PlanFile>(
  alert: string,
  plan: { readonly files: { get(path: string): File | undefined } },
): Location<File>[] {
  return [...alert.matchAll(/(?:line (\d+) of file ['<])?([^\s'"[\]<>():,]+)(?::(\d+)|' line (\d+))?/g)].flatMap(
    (match) => {
      const parts = match[2]!.split("/");
      const file = parts
        .map((_, skip) => plan.files.get(parts.slice(skip).join("/")))
        .find((found) => found !== undefined);
      const line = match[1] ?? match[3] ?? match[4];
      return file === undefined ? [] : [{ file, line: line === undefined ? undefined : Number(line) }];
    },
  );
}

export const splitDiagnostics = (message: string): string[] => message.split(/\n(?=\[ALERT\]|validator )/);

const MAX_ANNOTATED = 5;

/** Appends the template lines that wrote the lines of haproxy.cfg which the alerts name. */
export function annotateAlerts(message: string, plan: RenderPlan): string {
  const alerts = message.replaceAll(/^\[(WARNING|NOTICE)\].*$/gm, "");
  const locations = findLocations(alerts, plan).filter(
    ({ file, line }) => file.kind === "config" && line !== undefined,
  );
  const [first] = locations;
  if (first === undefined || plan.origins === undefined) return message;
  const lines = joinBlocks(first.file.blocks).toString("utf8").split("\n");
  const notes = [...new Set(locations.map(({ line }) => line!))].slice(0, MAX_ANNOTATED).flatMap((line) => {
    const section = lines.slice(0, line).findLast((text) => sectionKeyword(text) !== undefined) ?? "";
    const location = plan.origins!.configuration.locate(section.trim(), lines[line - 1]?.trim());
    return location?.isExact === true
      ? `${first.file.path}:${line} comes from ${location.field} in ${location.object}`
      : [];
  });
  return [message, ...notes].join("\n");
}
