/** Exports the false conditions that templates report. A scrape reads only the status patches that have changed. */
import { Gauge } from "@prometheus-io/client";
import type { EffectTable, StatusPatch } from "../../../engine/render/types.ts";
import type { Feature } from "../../actors/feature.ts";
import { finalPhase, selectStatus } from "./status-content.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";
import type { ControllerMetrics } from "../../../adapters/observe/index.ts";

interface ConditionMetricsDeps {
  readonly planState: () => PlanState;
  readonly observation: { readonly metrics: ControllerMetrics };
}

type Labels = Record<"kind" | "type" | "reason", string>;

function findFalseConditions(kind: string, value: unknown): Labels[] {
  if (typeof value !== "object" || value === null) return [];
  const { type, status, reason } = value as Record<string, unknown>;
  if (status === "False" && typeof type === "string" && typeof reason === "string") return [{ kind, type, reason }];
  return Object.values(value).flatMap((member) => findFalseConditions(kind, member));
}

const labelsOf = ({ object, variants }: StatusPatch): Labels[] =>
  findFalseConditions(object.kind, selectStatus(variants, finalPhase(variants), undefined));

export function conditionMetricsFeature({ observation, planState }: ConditionMetricsDeps): Feature {
  const byObject = new Map<string, Labels[]>();
  let counted: EffectTable<StatusPatch> | undefined;
  observation.metrics.registry.registerMetric(
    new Gauge({
      name: "haptic_false_conditions",
      help: "False conditions that templates report on objects and their listeners, parents and ancestors",
      labelNames: ["kind", "type", "reason"],
      registers: [],
      collect() {
        const { released, validated } = planState();
        const table = (released ?? validated)?.effects.statusPatches;
        if (table === undefined) byObject.clear();
        for (const { key, after } of table?.changesSince(counted) ?? []) {
          const labels = after === undefined ? [] : labelsOf(after);
          if (labels.length === 0) byObject.delete(key);
          else byObject.set(key, labels);
        }
        counted = table;
        this.reset();
        for (const labels of [...byObject.values()].flat()) this.inc(labels);
      },
    }),
  );
  return {};
}
