/** Builds the Table responses that `kubectl get` requests. */
import type { ApiObject, Fields } from "../../../../engine/schema/index.ts";
import type { View } from "../resources/definition.ts";
import { rowConditions } from "./row-conditions.ts";

export type IncludeObject = "None" | "Metadata" | "Object";

export const columnDefinitions = (view: View): readonly Fields[] =>
  view.columns.map((column) => ({
    name: column.name,
    type: column.type,
    format: column.format ?? "",
    description: column.description ?? "",
    priority: column.priority ?? 0,
  }));

export const partialMetadata = (object: ApiObject): Fields => ({
  kind: "PartialObjectMetadata",
  apiVersion: "meta.k8s.io/v1",
  metadata: object.metadata,
});

export function tableRow(view: View, object: ApiObject, now: number, include: IncludeObject): Fields {
  const row: Fields = { cells: view.columns.map((column) => column.cell(object, now)) };
  const conditions = rowConditions(view, object);
  if (conditions !== undefined) row["conditions"] = conditions;
  if (include === "Metadata") row["object"] = partialMetadata(object);
  else if (include === "Object") row["object"] = object;
  return row;
}

/** Builds a Table. `columns: false` omits the column definitions, as in a watch's later events. */
export const tableOf = (view: View, metadata: Fields, rows: readonly Fields[], columns = true): Fields => ({
  kind: "Table",
  apiVersion: "meta.k8s.io/v1",
  metadata,
  columnDefinitions: columns ? columnDefinitions(view) : null,
  rows,
});
