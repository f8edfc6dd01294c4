/** Relates the messages of HAProxy and of validator sidecars to the files of a plan. */
import type { PlanFile, RenderPlan } from "./types.ts";

export interface Location {
  readonly file: PlanFile;
  readonly line: number | undefined;
}

/** Files of the plan that an alert names, by absolute or relative path. */
export function findLocations(alert: string, plan: RenderPlan): Location[] {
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
