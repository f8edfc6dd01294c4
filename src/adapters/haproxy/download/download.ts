/**
 * Downloads HAProxy into the cache: from Debian's signed packages where apt can verify them, otherwise from an image.
 *
 * Several common distributions ship an HAProxy older than 3.0, and installing a package needs root. Verifying Debian's
 * packages needs apt and Debian's keyring. Without Debian's packages, HAPTIC pulls the official image, on which its own
 * image is based. It keeps only HAProxy and the shared libraries, under their base names. A shell script starts HAProxy
 * through the image's loader.
 *
 * - The loader needs no container engine, user namespace or patched binary.
 * - The tag is the release branch, such as `3.4`, so a download gets its current patch release.
 * - The registry client is hand-written on `undici`. An anonymous pull takes three kinds of request.
 *
 * By default, the download trusts Docker Hub and the public CAs, as `docker pull` does. The image needs glibc 2.33 or
 * newer, for the loader's `--argv0`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { messageOf } from "../../../common/errors.ts";
import { packagePath } from "../../../common/package-path.ts";
import { findMismatch, type HaproxyBinary, inspect, type Requirements } from "../binary/inspect.ts";
import { parseImageReference, pullLayers } from "./registry.ts";
import { readImageFiles, replaceFiles, writeImageFiles, writeLauncher } from "./unpack.ts";

export interface Download extends Requirements {
  readonly branch: string;
  /** The binary will be `prefix`/sbin/haproxy. */
  readonly prefix: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal | undefined;
  readonly say: (line: string) => void;
}

const OFFICIAL_IMAGE = "docker.io/library/haproxy";
/** The exit code of install-haproxy.sh on a system without apt, a Debian mirror or Debian's keyring. */
const NOT_DEBIAN = 3;

async function inspectPrefix(prefix: string, requirements: Requirements): Promise<HaproxyBinary> {
  const binary = await inspect(join(prefix, "sbin/haproxy"));
  if (binary === undefined) throw new Error(`its HAProxy does not run on this machine, in ${dirname(prefix)}`);
  const mismatch = findMismatch(binary, requirements);
  if (mismatch !== undefined) throw new Error(`it has ${mismatch}`);
  return binary;
}

/** Resolves to undefined on other systems, unless the user named a Debian mirror. */
async function fromDebian(download: Download): Promise<HaproxyBinary | undefined> {
  const { branch, prefix, environment, signal, say } = download;
  const child = spawn("bash", [packagePath("bin/install-haproxy.sh"), branch, prefix], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { ...environment },
    signal,
  });
  let lastLine = "";
  createInterface(child.stderr).on("line", (line) => {
    const text = line.replace(/^install-haproxy: /, "");
    if (text.startsWith("note: ")) say(text.slice("note: ".length));
    else lastLine = text;
  });
  const [code] = (await once(child, "close").catch(() => [NOT_DEBIAN])) as [number | null];
  if (code === 0) return inspectPrefix(prefix, download);
  if (code === NOT_DEBIAN && !environment["DEBIAN_MIRROR"]) return undefined;
  throw new Error(lastLine || "the installer did not finish; it needs bash and apt");
}

/** Reports each quarter of a download. */
function createProgress(say: Download["say"]): (bytes: number, totalBytes: number) => void {
  let reported = -1;
  return (bytes, totalBytes) => {
    const percent = 25 * Math.floor((4 * bytes) / totalBytes);
    if (percent > reported) say(`downloaded ${percent} % of ${Math.ceil(totalBytes / 1e6)} MB`);
    reported = percent;
  };
}

async function fromImage(name: string, download: Download): Promise<HaproxyBinary> {
  const { branch, prefix, say } = download;
  const image = parseImageReference(name, branch);
  say(`pulling ${name}`);
  // The download stays in memory, so an interrupted one leaves no files.
  const files = await readImageFiles(pullLayers(image, { ...download, onProgress: createProgress(say) }));
  mkdirSync(dirname(prefix), { recursive: true });
  const staging = mkdtempSync(`${prefix}.new-`);
  try {
    writeImageFiles(files, staging);
    writeLauncher(staging, staging);
    await inspectPrefix(staging, download);
    writeLauncher(staging, prefix);
    try {
      renameSync(staging, prefix);
    } catch {
      // Keep the installation of a concurrent command, which may be running it. Replace a broken one.
      await inspectPrefix(prefix, download).catch(() => replaceFiles(staging, prefix));
    }
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return inspectPrefix(prefix, download);
}

/** If the user names a mirror, no other source is contacted. The error has the problem of each source. */
export async function downloadHaproxy(download: Download): Promise<HaproxyBinary> {
  const { DEBIAN_MIRROR: debianMirror, HAPTIC_HAPROXY_IMAGE: image } = download.environment;
  if (debianMirror && !/^[a-z][-+a-z]*:\//.test(debianMirror)) {
    throw new Error("DEBIAN_MIRROR must be a URL, such as https://mirror.example.com/debian");
  }
  const sources = new Map<string, () => Promise<HaproxyBinary | undefined>>();
  if (debianMirror || !image) sources.set("Debian's packages", () => fromDebian(download));
  if (image) sources.set("HAPTIC_HAPROXY_IMAGE", () => fromImage(image, download));
  else if (!debianMirror) sources.set(OFFICIAL_IMAGE, () => fromImage(OFFICIAL_IMAGE, download));
  const problems: string[] = [];
  for (const [name, install] of sources) {
    download.signal?.throwIfAborted();
    try {
      const binary = await install();
      if (binary !== undefined) return binary;
    } catch (error) {
      problems.push(`${name}: ${messageOf(error)}`);
    }
  }
  throw new Error(problems.join("; "));
}
