/** Lets a test render as the admission webhook does, with `renderMode` and `admissionSubject` in its `extraContext`. */
import { isRecord } from "../../common/json.ts";
import type { RenderContext } from "../../engine/render/index.ts";
import { objectId, type ObjectKey, type StoreSnapshot } from "../../engine/stores/index.ts";
import type { ExtraContext } from "./context.ts";
import { DefinitionError } from "./definition-error.ts";

export type AdmissionMode = Pick<RenderContext, "renderMode" | "subjects">;

/** Matches no object. As a further subject, it keeps `admissionSubject` empty even if a test has only one fixture. */
const NO_OBJECT: ObjectKey = { alias: "", id: "" };

function findSubjects(subject: unknown, snapshot: StoreSnapshot): ObjectKey[] {
  const { namespace, name, store, stores } = isRecord(subject) ? subject : {};
  const aliases = isRecord(stores) ? Object.keys(stores) : [store];
  const isWatched = (alias: unknown): alias is string => snapshot.aliases().includes(alias as string);
  const isNamed = typeof name === "string" && (namespace === undefined || typeof namespace === "string");
  if (!isNamed || aliases.length === 0 || !aliases.every(isWatched)) {
    const message = "admissionSubject needs a name, and a key of watchedResources as its store";
    throw new DefinitionError(message, "extraContext", "admissionSubject");
  }
  const idIn = (within: string): string => objectId({ metadata: { namespace: within, name } });
  return aliases.map((alias) => {
    // A fixture without a namespace may have been put into `default`.
    const isInDefault = snapshot.alias(alias)!.get(idIn("default")) !== undefined;
    return { alias, id: idIn(namespace ?? (isInDefault ? "default" : "")) };
  });
}

/** Undefined unless the test asks for admission. Without a subject, all fixtures are proposed. Throws DefinitionError. */
export function readAdmissionMode(own: ExtraContext, snapshot: StoreSnapshot): AdmissionMode | undefined {
  const { renderMode, admissionSubject } = own;
  if (renderMode !== "admission") return undefined;
  if (admissionSubject !== undefined) return { renderMode, subjects: findSubjects(admissionSubject, snapshot) };
  const keysOf = (alias: string): ObjectKey[] =>
    snapshot
      .alias(alias)!
      .list()
      .map((object) => ({ alias, id: objectId(object) }));
  return { renderMode, subjects: [...snapshot.aliases().flatMap(keysOf), NO_OBJECT] };
}

/** A test that was meant for admission would pass a check that nothing is denied, without ever running it. */
export function warnOfIgnoredMode(own: ExtraContext, global: ExtraContext): string[] {
  const { renderMode, admissionSubject } = own;
  if (renderMode === "admission" || renderMode === "reconcile") return [];
  if (renderMode !== undefined) {
    return [`renderMode ${JSON.stringify(renderMode)} has no effect; use admission or reconcile`];
  }
  const fix = "set renderMode: admission in this test's extraContext";
  if (global["renderMode"] === "admission") return [`renderMode has no effect in _global; ${fix}`];
  return admissionSubject === undefined ? [] : [`admissionSubject has no effect by itself; ${fix}`];
}

/** A misspelled subject would let a test pass without checking any object. */
export const warnOfAbsentSubjects = ({ subjects = [] }: Partial<AdmissionMode>, snapshot: StoreSnapshot): string[] =>
  subjects
    .filter((key) => key !== NO_OBJECT && snapshot.alias(key.alias)!.get(key.id) === undefined)
    .map(({ alias, id }) => `admissionSubject names ${alias} ${id}, which is not among the fixtures`);
