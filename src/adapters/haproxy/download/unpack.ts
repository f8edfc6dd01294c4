/**
 * Takes HAProxy and the shared libraries out of a Debian-based image, and writes a launcher that runs it with the image's
 * own loader. Only base names are used, so no path or link in a layer can lead out of the target folder.
 */
import { mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { gunzip, zstdDecompress } from "node:zlib";
import { extract } from "tar-stream";
import { quoteShell } from "../../../common/shell.ts";
import type { Layer } from "./registry.ts";

const PROGRAM = /^usr\/(local\/)?sbin\/haproxy$/;
const LIBRARY = /^(usr\/(local\/)?)?lib\/(\w+-linux-gnu\/)?\w[^/]*\.so(\.\d+)*$/;
const LOADER = /^ld-linux-.*\.so\.\d$/;
/** Each depends on those before it. */
const FOLDERS = ["lib", "loader", "sbin"];

/** By base name: a file's content, or the base name that a link points to. */
export type ImageFiles = Map<string, Buffer | string>;

async function decompress({ mediaType, data }: Layer): Promise<Buffer> {
  const limit = { maxOutputLength: 2 ** 31 };
  if (mediaType.endsWith("gzip")) return promisify(gunzip)(data, limit);
  return mediaType.endsWith("zstd") ? promisify(zstdDecompress)(data, limit) : data;
}

/** Later layers replace files. Deletions are ignored, because the loader never opens a library that nothing needs. */
export async function readImageFiles(layers: AsyncIterable<Layer>): Promise<ImageFiles> {
  const files: ImageFiles = new Map();
  for await (const layer of layers) {
    const archive = extract();
    archive.end(await decompress(layer));
    for await (const entry of archive) {
      const { name, type, linkname } = entry.header;
      const path = name.replace(/^\.?\//, "");
      const content = await buffer(entry);
      if (!PROGRAM.test(path) && !LIBRARY.test(path)) continue;
      if (type === "file") files.set(basename(path), content);
      else if (linkname && basename(linkname) !== basename(path)) files.set(basename(path), basename(linkname));
    }
  }
  return files;
}

export function writeImageFiles(files: ImageFiles, folder: string): void {
  if (!files.has("haproxy")) throw new Error("the image has no /usr/local/sbin/haproxy");
  const loader = files.keys().find((name) => LOADER.test(name));
  if (loader === undefined) throw new Error("the image has no glibc; use the Debian variant");
  for (const name of FOLDERS) mkdirSync(join(folder, name));
  for (const [name, content] of files) {
    if (typeof content === "string") symlinkSync(content, join(folder, "lib", name));
    else writeFileSync(join(folder, "lib", name), content, { mode: 0o755 });
  }
  // The kernel names a process after the file that was started, and the agent recognizes HAProxy by that name.
  symlinkSync(`../lib/${loader}`, join(folder, "loader/haproxy"));
}

/** Writes `folder`/sbin/haproxy, for files that will be in `prefix`. A reload runs argv[0], so that is the launcher. */
export function writeLauncher(folder: string, prefix: string): void {
  const [loader, libraries] = ["loader/haproxy", "lib"].map((path) => quoteShell(join(prefix, path)));
  const script = `#!/bin/sh
export SSL_CERT_DIR="\${SSL_CERT_DIR:-/etc/ssl/certs}"
exec ${loader} --inhibit-cache --library-path ${libraries} --argv0 "\${HAPTIC_MASTER_LAUNCHER:-$0}" ${libraries}/haproxy "$@"
`;
  writeFileSync(join(folder, "sbin/haproxy"), script, { mode: 0o755 });
}

/** Moves an installation over another one. No file is ever missing, so a concurrent command can run HAProxy meanwhile. */
export function replaceFiles(source: string, target: string): void {
  for (const folder of FOLDERS) {
    mkdirSync(join(target, folder), { recursive: true });
    for (const name of readdirSync(join(source, folder))) {
      renameSync(join(source, folder, name), join(target, folder, name));
    }
  }
}
