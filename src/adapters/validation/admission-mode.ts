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
  const { namespace = "", name, store, stores } = isRecord(subject) ? subject : {};
  const aliases = isRecord(stores) ? Object.keys(stores) : [store];
  const isWatched = (alias: unknown): alias is string => snapshot.aliases().includes(alias as string);
  if (typeof name !== "string" || typeof namespace !== "string" || aliases.length === 0 || !aliases.every(isWatched)) {
    const message = "admissionSubject needs a name, and a key of watchedResources as its store";
    throw new DefinitionError(message, "extraContext", "admissionSubject");
  }
  return aliases.map((alias) => ({ alias, id: objectId({ metadata: { namespace, name } }) }));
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

/** A misspelled subject would let a test pass without checking any object. */
export const warnOfAbsentSubjects = ({ subjects = [] }: Partial<AdmissionMode>, snapshot: StoreSnapshot): string[] =>
  subjects
    .filter((key) => key !== NO_OBJECT && snapshot.alias(key.alias)!.get(key.id) === undefined)
    .map(({ alias, id }) => `admissionSubject names ${alias} ${id}, which is not among the fixtures`);
