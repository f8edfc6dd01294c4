/** Stands in for the Secrets that routes name, for a user who may not read Secrets. */
import type { HAProxyTemplateConfigSpec } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { describeObject, keyOf, listCertificates } from "../input/model/references.ts";
import { SecretStandIns } from "../input/model/secret-stand-ins.ts";
import { createCertificates } from "../input/model/stand-ins.ts";
import { listUndeclaredSecrets } from "../input/model/undeclared-secrets.ts";
import { listDefaultCertificate } from "../input/model/versions.ts";
import { settingsOf } from "../input/settings.ts";

export interface MadeUpSecrets {
  /** Those that guards name. */
  readonly credentials: readonly KubeObject[];
  readonly certificates: readonly KubeObject[];
}

/** Makes up valid content for each Secret that the objects or the configuration name, and that `isUnknown` selects. */
export async function makeUpSecrets(
  objects: readonly KubeObject[],
  spec: HAProxyTemplateConfigSpec,
  isUnknown: (name: KubeObject["metadata"]) => boolean,
  now: Date,
): Promise<MadeUpSecrets> {
  const references = [...listCertificates(objects), ...listDefaultCertificate(spec)];
  const standIns = new SecretStandIns(objects, references, settingsOf(spec), now);
  const sources = listUndeclaredSecrets(objects, spec).filter(({ metadata }) => isUnknown(metadata));
  const credentials = await Promise.all(sources.map((source) => standIns.create(source, true)));
  const made = new Set(credentials.map(describeObject));
  const missing = references.filter(
    ({ namespace, name }) => isUnknown({ namespace, name }) && !made.has(keyOf("Secret", { namespace, name })),
  );
  return { credentials, certificates: await createCertificates(missing, now) };
}

/** Each Secret is made up once, so that all versions get the same content. */
export class AssumedSecrets {
  readonly all: KubeObject[] = [];
  readonly #now: Date;

  constructor(now: Date) {
    this.#now = now;
  }

  /** Those that these objects need, and those of the earlier calls. */
  async list(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): Promise<readonly KubeObject[]> {
    const known = new Set([...this.all, ...objects].map(describeObject));
    const isUnknown = (name: KubeObject["metadata"]): boolean => !known.has(keyOf("Secret", name));
    const { credentials, certificates } = await makeUpSecrets(objects, spec, isUnknown, this.#now);
    this.all.push(...credentials, ...certificates);
    return this.all;
  }
}
