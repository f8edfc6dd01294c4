/** Stands in for the Secrets whose content the files do not show, such as that of an ExternalSecret. */
import type { LoadedFiles } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { describeEncrypted } from "./notes.ts";
import { SecretStandIns } from "./secret-stand-ins.ts";
import { describeObject, keyOf, listCertificates, listWords, valuesAt } from "./references.ts";
import { listSecretSources, type SecretSource } from "./secret-sources.ts";
import { listDeclaredSecrets, listUndeclaredSecrets } from "./undeclared-secrets.ts";
import { type Version, keepWatched, listDefaultCertificate } from "./versions.ts";
import { settingsOf } from "../settings.ts";

/** A Secret that stands in for the one that its source provides. */
export interface Provided {
  readonly source: SecretSource;
  readonly secret: KubeObject;
}

/** A source that is itself a Secret was encrypted with SOPS. */
export const isEncrypted = ({ object }: SecretSource): boolean => object.kind === "Secret";

/** For each version, the Secrets that are encrypted, and those that are referred to but not defined. */
export function provideSecrets(versions: readonly Version[], now: Date): Promise<Provided[][]> {
  const first = versions[0]!;
  const settings = settingsOf(first.loaded.spec);
  const watched = versions.flatMap(({ objects, loaded }) => keepWatched(objects, loaded));
  const certificates = [
    ...listCertificates(watched),
    ...versions.flatMap(({ loaded }) => listDefaultCertificate(loaded.spec)),
  ];
  // Annotations of any library can name a Secret, so every word counts as a reference.
  const contents = watched.map(({ metadata, spec }) => [metadata.annotations, spec]);
  const mentioned = listWords([certificates, contents, valuesAt(settings, "routeDefaults")]);
  // A name that only the new version has may be misspelled.
  const undeclared = listUndeclaredSecrets(first.objects, first.loaded.spec);
  const listSources = ({ objects }: Version): SecretSource[] => {
    const defined = new Set(objects.map(describeObject));
    const isMissing = ({ metadata }: SecretSource): boolean =>
      mentioned.has(metadata.name) && !defined.has(keyOf("Secret", metadata));
    const own = listSecretSources(objects).filter((source) => isEncrypted(source) || isMissing(source));
    const declared = listDeclaredSecrets(objects);
    return [...own, ...undeclared.filter(({ metadata }) => !declared.has(keyOf("Secret", metadata)))];
  };
  const standIns = new SecretStandIns(watched, certificates, settings, now);
  const provide = async (source: SecretSource): Promise<Provided> => {
    return { source, secret: await standIns.create(source, mentioned.has(source.metadata.name)) };
  };
  return Promise.all(versions.map((version) => Promise.all(listSources(version).map(provide))));
}

/** Leaves out the encrypted Secrets, with a note. `namespace` applies to those that have none. */
export function withoutEncrypted(files: LoadedFiles, namespace: string): LoadedFiles {
  const sources = listSecretSources(files.objects.map(({ object }) => object)).filter(isEncrypted);
  if (sources.length === 0) return files;
  const encrypted = new Set(sources.map(({ object }) => object));
  const note = describeEncrypted(sources.map(({ metadata }) => `${metadata.namespace ?? namespace}/${metadata.name}`));
  const objects = files.objects.filter(({ object }) => !encrypted.has(object));
  return { ...files, objects, notes: [...files.notes, note] };
}

/** Replaces the encrypted Secrets, which no API server would accept. */
export function withDecrypted({ loaded, objects }: Version, provided: readonly Provided[]): Version {
  const encrypted = provided.filter(({ source }) => isEncrypted(source));
  const secrets = new Map(encrypted.map(({ source, secret }) => [source.object, secret]));
  const resources = loaded.resources.map((each, index) => {
    const object = secrets.get(objects[index]!);
    const { position, templates } = each;
    return object ? { object, position, templates, locate: () => position } : each;
  });
  return { loaded: { ...loaded, resources }, objects: objects.map((each) => secrets.get(each) ?? each) };
}
