/**
 * Connects write operations to admission. A write is a generator that yields admission requests (`AdmissionRequest`)
 * and resumes with the mutated object. HTTP requests run it through the webhooks (admission/); in-process callers run
 * it synchronously without them.
 */
import type { ApiObject, Fields } from "../../../../engine/schema/index.ts";
import type { View } from "../resources/definition.ts";

/** Converts between an object and the document of a subresource such as scale, which webhooks receive instead. */
export interface SubresourceCodec {
  readonly subresource: string;
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  show(object: ApiObject): Fields;
  /** Applies a webhook's changes to the subresource document back to the object. */
  read(object: ApiObject, shown: Fields): ApiObject;
}

export interface AdmissionRequest {
  readonly phase: "mutating" | "validating";
  readonly operation: "CREATE" | "UPDATE" | "DELETE";
  readonly view: View;
  readonly subresource: string;
  readonly subresourceCodec: SubresourceCodec | undefined;
  readonly namespace: string;
  /** "" before generateName is resolved, and for the objects of a deletecollection request. */
  readonly name: string;
  readonly object: ApiObject | undefined;
  readonly old: ApiObject | undefined;
  readonly dryRun: boolean;
  /** The request's CreateOptions, UpdateOptions or DeleteOptions. */
  readonly options: Fields;
  readonly warn: (text: string) => void;
}

/** A write that yields admission requests. After a mutating one it resumes with the changed object, or undefined. */
export type AdmissionSteps<T> = Generator<AdmissionRequest, T, ApiObject | undefined>;

/** Runs a write operation without calling webhooks. */
export function runWithoutAdmission<T>(steps: AdmissionSteps<T>): T {
  let step = steps.next();
  while (step.done !== true) step = steps.next(undefined);
  return step.value;
}
