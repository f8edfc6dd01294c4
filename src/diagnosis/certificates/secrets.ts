/** Reads the names that the bundled libraries give certificate files, in ssl/crt-list.yaml and ssl/frontend.yaml. */
import { baseName } from "../../engine/plan/index.ts";

/** The part of `extraContext` that names the default certificate. */
export interface CertificateSettings {
  readonly defaultCertificate?: { readonly namespace?: string; readonly name?: string } | undefined;
}

/** NAMESPACE_NAME, with "_" for each dot of the name, and an optional variant. */
const FILE_NAME = /^([a-z\d-]+)_([a-z\d-]+(?:_[a-z\d-]+)*)(?:__[\da-f]{16})?\.pem$/;
/** A name of this length may have been shortened. */
const MAX_LENGTH = 160 + ".pem".length;

/** Returns `namespace/name`. Undefined for templates that do not build on the library `ssl`. */
export function secretOfCertificateFile(path: string, { defaultCertificate }: CertificateSettings): string | undefined {
  if (defaultCertificate === undefined) return undefined;
  const file = baseName(path);
  if (file === "default.pem") return `${defaultCertificate.namespace}/${defaultCertificate.name}`;
  const [, namespace, name] = FILE_NAME.exec(file) ?? [];
  return name === undefined || file.length >= MAX_LENGTH ? undefined : `${namespace}/${name.replaceAll("_", ".")}`;
}
