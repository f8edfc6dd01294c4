/** Builds the files of a release. */
// Depends on the whole checkout, which it packs.
import { execFileSync } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import {
  cpSync,
  createReadStream,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImageRepository } from "./registry.ts";
import { type ImagePrograms, type Sbom, toImageSbom } from "./sbom.ts";

export interface ReleaseOptions {
  readonly version: string;
  /** Absolute path of an empty folder. */
  readonly output: string;
  /** Such as `linux/amd64,linux/arm64`; the host's platform by default. */
  readonly platforms: string | undefined;
  /** Where the image will be published, such as `ghcr.io/example`. */
  readonly registry: string | undefined;
  /** Further flags for `buildah bud`. */
  readonly buildFlags: readonly string[];
}

function capture(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    cwd,
    encoding: "utf8",
    stdio: ["ignore", "pipe", 2],
    maxBuffer: 1 << 26,
  }).trim();
}

/** Progress goes to stderr, so that stdout holds only the checksums. */
function run(cwd: string, program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd, stdio: ["ignore", 2, 2] });
}

/** Untracked files, such as a local values file with passwords, must not end up in a release. */
function copyTrackedFiles(root: string, source: string): void {
  for (const file of capture(root, "git", "ls-files", "-z").split("\0")) {
    if (file !== "" && existsSync(join(root, file))) {
      cpSync(join(root, file), join(source, file), { verbatimSymlinks: true });
    }
  }
}

/** Runs the image's programs for their versions, because build flags can replace both base images. */
function inspectPrograms(cwd: string, image: string, platforms: string | undefined): ImagePrograms {
  const platform = platforms === undefined ? [] : [`--platform=${platforms.split(",")[0]}`];
  const container = capture(cwd, "buildah", "from", "--pull-never", ...platform, image);
  const outputOf = (...command: string[]): string =>
    capture(cwd, "buildah", "run", "--isolation=chroot", "--user=0", container, "--", ...command);
  const versionOf = (program: string): string => {
    const text = outputOf(program, "-v");
    const version = /\d+\.\d+\S*/.exec(text)?.[0];
    if (version === undefined) throw new Error(`\`${program} -v\` printed no version in the image: ${text}`);
    return version;
  };
  try {
    const awsLc = /^Running on .*AWS-LC (\d[\d.]*)/m.exec(outputOf("haproxy", "-vv"))?.[1];
    return { node: versionOf("node"), haproxy: versionOf("haproxy"), ...(awsLc !== undefined && { "aws-lc": awsLc }) };
  } finally {
    run(cwd, "buildah", "rm", container);
  }
}

function buildChart(source: string, { version, output, registry }: ReleaseOptions): void {
  const values = join(source, "charts/haptic/values.yaml");
  if (registry !== undefined) writeFileSync(values, setImageRepository(readFileSync(values, "utf8"), registry));
  run(source, "helm", "package", "charts/haptic", `--destination=${output}`);
  // Helm and npm give their archives the same name.
  renameSync(join(output, `haptic-${version}.tgz`), join(output, `haptic-chart-${version}.tgz`));
}

function buildImage(
  root: string,
  source: string,
  tag: string,
  { version, output, platforms, buildFlags }: ReleaseOptions,
): ImagePrograms {
  const isDirty = capture(root, "git", "status", "--porcelain", "--untracked-files=no") !== "";
  const revision = capture(root, "git", "rev-parse", "HEAD") + (isDirty ? "-dirty" : "");
  const created = capture(root, "git", "log", "-1", "--format=%cI");
  const labels = [`VERSION=${version}`, `REVISION=${revision}`, `CREATED=${created}`];
  // buildah appends to an existing manifest list, so each build gets its own.
  const list = `localhost/haptic-release:${randomUUID()}`;
  const flags = [...labels.map((label) => `--build-arg=${label}`), ...buildFlags];
  if (platforms !== undefined) flags.push(`--platform=${platforms}`);
  run(source, "buildah", "manifest", "create", list);
  try {
    run(source, "buildah", "bud", `--manifest=${list}`, ...flags, ".");
    const archive = `oci-archive:${join(output, `haptic-image-${tag}.tar`)}:localhost/haptic:${tag}`;
    run(source, "buildah", "manifest", "push", "--quiet", "--all", list, archive);
    return inspectPrograms(source, list, platforms);
  } finally {
    run(source, "buildah", "manifest", "rm", list);
  }
}

/** Builds the default image and its AWS-LC variant, each with an SBOM. */
function buildImages(root: string, source: string, sbom: Sbom, options: ReleaseOptions): void {
  const build = (tag: string, ...flags: string[]): ImagePrograms => {
    const programs = buildImage(root, source, tag, { ...options, buildFlags: [...options.buildFlags, ...flags] });
    const text = JSON.stringify(toImageSbom(sbom, programs), null, 2);
    writeFileSync(join(options.output, `haptic-image-${tag}.cdx.json`), `${text}\n`);
    return programs;
  };
  build(options.version);
  const variant = build(`${options.version}-aws-lc`, "--build-arg=HAPROXY_IMAGE=aws-lc");
  if (variant["aws-lc"] === undefined) {
    throw new Error("HAProxy in the Dockerfile's stage aws-lc does not run on AWS-LC. Choose another base image");
  }
}

/** Writes SHA256SUMS in the format of `sha256sum`, and returns its text. */
async function writeChecksums(output: string): Promise<string> {
  let text = "";
  for (const name of readdirSync(output).sort()) {
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(join(output, name))) hash.update(chunk as Buffer);
    text += `${hash.digest("hex")}  ${name}\n`;
  }
  writeFileSync(join(output, "SHA256SUMS"), text);
  return text;
}

/** Builds from a copy of `root` with freshly installed dependencies. Returns the checksums. */
export async function buildArtifacts(root: string, options: ReleaseOptions): Promise<string> {
  const { version, output } = options;
  const scratch = mkdtempSync(join(tmpdir(), "haptic-release-"));
  const source = join(scratch, "haptic");
  try {
    copyTrackedFiles(root, source);
    buildChart(source, options);
    // Development dependencies are listed too, because the playground's page bundles some.
    const sbom = capture(source, "npm", "sbom", "--sbom-format=cyclonedx", "--package-lock-only");
    writeFileSync(join(output, `haptic-${version}.cdx.json`), `${sbom}\n`);
    run(source, "npm", "pack", "--silent", `--pack-destination=${output}`);
    buildImages(root, source, JSON.parse(sbom) as Sbom, options);
    return await writeChecksums(output);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
