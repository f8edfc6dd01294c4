/** The template globals `fileRegistry` and `planRegistry`. */
import { hostObject, type HostObject, TemplateFault } from "../../templating/index.ts";
import type { Program } from "../compile/program.ts";
import type { Run } from "../graph/run.ts";
import type { PlanRecorder } from "../registry/plan-registry.ts";
import { ownCell } from "./publications.ts";

export function fileRegistry(current: () => Run): HostObject {
  return hostObject("FileRegistry", {
    Register(kind: string, name: string, content: string, reload?: boolean): string {
      const run = current();
      run.require("registerFile", "fileRegistry.Register");
      if (run.job.component !== undefined) {
        run.recorder.tokens.forbid(content, "a file that an incremental snippet registers");
      }
      return run.recorder.files.register(kind, name, content, reload);
    },
  });
}

/**
 * Returns the recorder of the current template run, after checking that the run may declare an haproxy.cfg section with
 * this text.
 */
function sectionRecorder(run: Run, method: string, text = ""): PlanRecorder {
  run.require("backendPlan", method);
  if (run.job.id.kind === "root" && !run.isMain) {
    throw new TemplateFault(`${method} can be used in haproxy.cfg only`, "other roots may use MapMeta");
  }
  run.recorder.tokens.forbid(text, "the text of a section");
  return run.recorder.plan;
}

export function planRegistries({ paths }: Program, current: () => Run): Record<"root" | "component", HostObject> {
  const plan = (): PlanRecorder => current().recorder.plan;
  const common = {
    Profile: (record: unknown) => sectionRecorder(current(), "planRegistry.Profile").profile(record),
    Backend: (record: unknown, text: string) =>
      sectionRecorder(current(), "planRegistry.Backend", text).backend(record, text),
  };
  return {
    root: hostObject("PlanRegistry", {
      ...common,
      Section: (kind: string, name: string, text: string) =>
        sectionRecorder(current(), "planRegistry.Section", text).section(kind, name, text),
      Fragment: (_name: string, text: string) => text,
      ProfileGroup: (layout?: unknown) => sectionRecorder(current(), "planRegistry.ProfileGroup").profileGroup(layout),
      MoveProfileGroup: () => sectionRecorder(current(), "planRegistry.MoveProfileGroup").moveProfileGroup(),
      MapMeta: (path: string, ordered: boolean) => plan().mapMeta(path, ordered),
      MapFields: (name: string, fields: unknown) => plan().mapFields(paths.resolveNameOrPath(name, "map"), fields),
      CrtListMeta: (path: string, defaultFirst: boolean) => plan().crtListMeta(path, defaultFirst),
      SensitiveMap: (name: string) => plan().markSensitive(paths.resolveNameOrPath(name, "map")),
      SensitiveFile: (name: string) =>
        plan().markSensitive(name === "haproxy.cfg" ? name : paths.resolveNameOrPath(name, "file")),
    }),
    component: hostObject("ComponentPlanRegistry", {
      ...common,
      BackendWhenAny(record: unknown, text: string, cell: string, keys: unknown): string {
        const run = current();
        sectionRecorder(run, "planRegistry.BackendWhenAny", text);
        if (!Array.isArray(keys) || keys.length === 0 || !keys.every((key) => typeof key === "string" && key !== "")) {
          throw new TemplateFault(
            "planRegistry.BackendWhenAny: keys must be a list of one or more non-empty strings",
            "use planRegistry.Backend for a backend without a condition",
          );
        }
        const prefix = ownCell(run, cell);
        return run.recorder.conditionalBackend(
          record,
          text,
          keys.map((key: string) => prefix + key),
        );
      },
    }),
  };
}
