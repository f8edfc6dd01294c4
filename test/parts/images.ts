/** Container images for the real node, built without a daemon or a registry. */
// Depends on the whole checkout, which it builds.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { appendFile, cp, mkdir, mkdtemp, readFile, realpath, rename, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { RELEASES, type Version } from "../support/releases.ts";
import { cacheFolder } from "./index.ts";
import { programPath } from "./programs.ts";
import { releaseSource } from "./release-source.ts";

const run = promisify(execFile);
const here = import.meta.dirname;
const root = resolve(here, "../..");
/** A private buildah store, so that pruning affects no other images. */
const store = cacheFolder("images", "1");
const TEST_IMAGE = "localhost/haptic:test";
export const SERVICES_IMAGE = "localhost/haptic-services:1";

export interface Image {
  /** Repository and tag. */
  readonly name: string;
  /** Path of the OCI archive. */
  readonly archive: string;
}

async function buildah(...args: readonly string[]): Promise<string> {
  const storage = ["--root", join(store, "root"), "--runroot", join(store, "run")];
  return (await run("buildah", [...storage, ...args], { maxBuffer: 1 << 26 })).stdout.trim();
}

const BUILD_FLAGS = ["--isolation=chroot", "--layers", "--pull-never", "--timestamp=0"];

/** The Dockerfile's build arguments, as `NAME=IMAGE`, for base images made from Debian packages. */
async function localBases(): Promise<string[]> {
  const { stdout } = await run(
    join(here, "image/bases.sh"),
    [cacheFolder("haproxy", "3.4"), resolve(process.execPath, "../..")],
    { env: { ...process.env, ROOTFS: cacheFolder("debian", "bookworm"), IMAGES: store }, maxBuffer: 1 << 26 },
  );
  return stdout.trim().split("\n");
}

/** Flags for `buildah bud` that select the local base images. */
export async function localBuildFlags(): Promise<string[]> {
  return [...BUILD_FLAGS, ...(await localBases()).map((base) => `--build-arg=${base}`)];
}

/** Has the layout of HAProxy Technologies' image. Its `haproxy` only prints a version, and names AWS-LC in it. */
async function imitateAwsLcBase(base: string): Promise<string> {
  const script = `
    printf '#!/bin/sh\\necho "%s"\\n' "$(haproxy -v; echo Running on SSL library version : AWS-LC 4.0.0)" >/tmp/haproxy
    install /tmp/haproxy /usr/local/sbin/haproxy
    touch /usr/local/bin/dataplaneapi
    mkdir -p /usr/local/etc/haproxy && rm -rf /etc/haproxy && ln -s /usr/local/etc/haproxy /etc/haproxy`;
  const container = await buildah("from", "--pull-never", base);
  await buildah("run", "--isolation=chroot", "--user=0", container, "--", "sh", "-ec", script);
  await buildah("commit", "--quiet", "--rm", "--timestamp=0", container, `${base}-aws-lc`);
  return `${base}-aws-lc`;
}

const baseImages = async (): Promise<Record<string, string>> =>
  Object.fromEntries((await localBases()).map((argument) => argument.toLowerCase().split("_image=")));

/** The name of the Dockerfile's default base image for `program`. */
const defaultBase = async (program: string): Promise<string> =>
  new RegExp(`docker.io/\\w+/${program}:\\S+`).exec(await readFile(join(root, "Dockerfile"), "utf8"))[0];

/**
 * Writes the local base images to `folder` for `docker load`, under the names of the Dockerfile's defaults. They need no
 * network: HAProxy's has the Debian packages that the Dockerfile installs, and npm reads only its cache.
 */
export async function offlineBases(folder: string): Promise<Image[]> {
  const images = [];
  for (const [program, base] of Object.entries(await baseImages())) {
    const image = { name: await defaultBase(program), archive: join(folder, `${program}.tar`) };
    const container = await buildah("from", "--pull-never", base);
    try {
      const install =
        "apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates libcap2-bin libjemalloc2 perl-base";
      if (program === "node") await buildah("config", "--env=npm_config_offline=true", container);
      else await buildah("run", "--isolation=chroot", container, "--", "sh", "-c", install);
      await buildah("commit", "--quiet", container, `docker-archive:${image.archive}:${image.name}`);
    } finally {
      await buildah("rm", container);
    }
    images.push(image);
  }
  return images;
}

/**
 * Gives the local base images the names of the Dockerfile's defaults, and returns flags for `buildah bud`. Both
 * architectures hold this machine's programs. To tell them apart, `node` ends with the architecture's name.
 */
export async function imitateDefaultBases(): Promise<string[]> {
  const bases = await baseImages();
  bases["haproxy-debian"] = await imitateAwsLcBase(bases["haproxy"]);
  for (const [program, base] of Object.entries(bases)) {
    const list = await defaultBase(program);
    await buildah("manifest", "rm", list).catch(() => undefined);
    await buildah("manifest", "create", list);
    for (const architecture of ["amd64", "arm64"]) {
      const container = await buildah("from", "--pull-never", base);
      if (program === "node") {
        await appendFile(join(await buildah("mount", container), "usr/local/bin/node"), architecture);
      }
      await buildah("config", `--arch=${architecture}`, container);
      await buildah("commit", "--quiet", "--rm", "--timestamp=0", container, `${base}-${architecture}`);
      await buildah("manifest", "add", list, `containers-storage:${base}-${architecture}`);
    }
  }
  return BUILD_FLAGS;
}

/** Environment variables that make a plain `buildah` use the private store. Writes a file to `folder`. */
export async function storeEnvironment(folder: string): Promise<Record<string, string>> {
  const driver = await buildah("info", "--format={{.store.GraphDriverName}}");
  const file = join(folder, "storage.conf");
  await writeFile(file, `[storage]\ndriver = "${driver}"\ngraphroot = "${store}/root"\nrunroot = "${store}/run"\n`);
  return { CONTAINERS_STORAGE_CONF: file };
}

async function buildDockerfile(source: string, name: string): Promise<void> {
  const build = ["bud", ...(await localBuildFlags())];
  // The tag protects the slow `npm ci` layer from pruning.
  await buildah(...build, "--tag=localhost/haptic-packages", "--target=packages", source);
  await buildah(...build, `--tag=${name}`, source);
  await buildah("rmi", "--prune", "--force");
}

/** Builds the working tree's Dockerfile. The archive is written to `folder`. */
export async function buildImage(folder: string): Promise<Image> {
  const archive = join(folder, "haptic.tar");
  await buildDockerfile(root, TEST_IMAGE);
  await buildah("push", "--quiet", TEST_IMAGE, `oci-archive:${archive}:${TEST_IMAGE}`);
  return { name: TEST_IMAGE, archive };
}

/** The image and chart of a release, built once into the cache. */
export async function buildRelease(
  version: Version,
): Promise<Image & { readonly tag: string; readonly chart: string }> {
  const source = await releaseSource(version);
  const archive = join(dirname(source), "haptic.tar");
  const tag = RELEASES[version];
  const name = `localhost/haptic:${tag}`;
  if (!existsSync(archive)) {
    await buildDockerfile(source, name);
    await buildah("push", "--quiet", name, `oci-archive:${archive}.new:${name}`);
    await rename(`${archive}.new`, archive);
  }
  return { name, tag, archive, chart: join(source, "charts/haptic") };
}

/** An image whose only file and entry point is the statically linked `program`. */
export async function programImage(folder: string, name: string, program: string): Promise<Image> {
  const rootfs = await mkdtemp(join(folder, "image-"));
  await cp(program, join(rootfs, basename(program)), { dereference: true });
  await run(join(here, "node/make-image.sh"), [name, `${rootfs}.tar`, rootfs, `/${basename(program)}`]);
  return { name, archive: `${rootfs}.tar` };
}

/**
 * An image with Valkey from conda-forge and Varnish from Debian, built once into the cache. It is based on the Debian
 * root file system that `buildImage` leaves in the cache.
 */
export async function servicesImage(): Promise<Image> {
  const archive = join(cacheFolder("services-image", "1"), "image.tar");
  if (!existsSync(archive)) {
    await mkdir(resolve(archive, ".."), { recursive: true });
    const valkey = resolve(await realpath(programPath("valkey-server")), "../..");
    const inputs = [cacheFolder("debian", "bookworm"), valkey];
    await run(join(here, "image/services.sh"), [SERVICES_IMAGE, archive, ...inputs], { maxBuffer: 1 << 26 });
  }
  return { name: SERVICES_IMAGE, archive };
}
