/** Builds the body of a published file's object. */
import { baseName } from "../../engine/plan/index.ts";
import { type Bundle, bundleData } from "./bundles.ts";
import { storedBytes, storedContent } from "./content.ts";
import { CHECKSUM_ANNOTATION, COMPRESSED_ANNOTATION, type FileList } from "./names.ts";
import type { FileObject } from "./published-set.ts";

/** The value of a published Secret's type label, for each list of files. */
export const SECRET_TYPES: Readonly<Record<FileList, string>> = {
  sslCertificates: "ssl-certificate",
  sslCaFiles: "ssl-ca",
  mapFiles: "map",
  generalFiles: "general-file",
  crtListFiles: "crt-list",
};

function nameField(list: FileList, name: string): object {
  if (list === "mapFiles") return { mapName: name };
  if (list === "generalFiles") return { fileName: name };
  return { listName: name };
}

async function fileOf(
  { carrier, path, checksum, file }: FileObject,
  metadata: object,
  threshold: number,
): Promise<object> {
  const { content, compressed } = await storedContent(file, threshold);
  const name = baseName(path);
  const text = carrier.list === "generalFiles" ? { content } : { entries: content };
  const named = nameField(carrier.list, name);
  return { metadata, spec: { ...named, path, ...text, checksum, compressed, size: file.size } };
}

async function secretOf({ path, checksum, file }: FileObject, metadata: object, threshold: number): Promise<object> {
  const { bytes, compressed } = await storedBytes(file, threshold);
  const annotations = { [CHECKSUM_ANNOTATION]: checksum, [COMPRESSED_ANNOTATION]: String(compressed) };
  return {
    metadata: { ...metadata, annotations },
    type: "Opaque",
    immutable: true,
    data: { certificate: bytes.toString("base64"), path: Buffer.from(path).toString("base64") },
  };
}

/** The object without its apiVersion and kind. Throws PublishError where the file is too large for one. */
export async function bodyOf(file: FileObject | Bundle, metadata: object, threshold: number): Promise<object> {
  if ("members" in file) return { metadata, type: "Opaque", immutable: true, data: bundleData(file) };
  return file.carrier.kind === "Secret" ? secretOf(file, metadata, threshold) : fileOf(file, metadata, threshold);
}
