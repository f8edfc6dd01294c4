/** `npm run release`: sets the version and builds the package, chart, image, SBOMs and checksums. Publishes nothing. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { buildArtifacts } from "./artifacts.ts";
import { collectNames, readLibraries } from "./names/collect.ts";
import { LIST, readReleased, recordNames } from "./names/list.ts";
import { omitInternal } from "./names/public.ts";
import { formatStableNames, STABLE_FILE } from "./names/stable.ts";
import { checkRegistry } from "./registry.ts";
import { setVersion } from "./version.ts";

interface Flags {
  readonly output?: string;
  readonly platform?: string;
  readonly registry?: string;
  readonly buildFlag: readonly string[];
  readonly versionOnly?: boolean;
}

const root = resolve(import.meta.dirname, "../..");

/** The platforms that HAPTIC supports. */
const PLATFORMS = ["linux/amd64", "linux/arm64"];

const collect = (value: string, previous: string[]): string[] => [...previous, value];

function updateVersion(version: string): void {
  for (const file of setVersion(root, version)) process.stderr.write(`Set the version in ${file}\n`);
  // A later build with the number of a released version releases nothing.
  if (new Set(readReleased(root).values()).has(version)) return;
  const libraries = readLibraries(root);
  const count = recordNames(root, version, omitInternal(root, collectNames(root, libraries), libraries));
  if (count === 0) return;
  writeFileSync(join(root, STABLE_FILE), formatStableNames(root, libraries));
  process.stderr.write(`Added ${count} names to ${LIST} and ${STABLE_FILE}\n`);
}

function checkPlatforms(list: string): void {
  // A platform can end with a variant, as in linux/arm64/v8.
  const unknown = list.split(",").find((platform) => !PLATFORMS.includes(platform.replace(/\/v\d+$/, "")));
  if (unknown !== undefined) {
    throw new Error(`--platform: "${unknown}" is not supported. Use ${PLATFORMS.join(" or ")}`);
  }
}

function checkOutput(output: string): void {
  const existing = statSync(output, { throwIfNoEntry: false });
  if (existing === undefined) return;
  if (!existing.isDirectory()) throw new Error(`${output} is not a folder. Choose another --output`);
  if (readdirSync(output).length > 0) throw new Error(`${output} is not empty. Remove it, or choose another --output`);
}

function checkPrograms(): void {
  const missing = ["git", "helm", "buildah"].filter((program) => spawnSync(program, ["version"]).error !== undefined);
  if (missing.length > 0) throw new Error(`Not found on PATH: ${missing.join(", ")}. Install and try again`);
}

async function release(version: string, flags: Flags): Promise<void> {
  if (flags.versionOnly) return updateVersion(version);
  const output = resolve(flags.output ?? resolve(root, "release"));
  if (flags.platform !== undefined) checkPlatforms(flags.platform);
  if (flags.registry !== undefined) checkRegistry(flags.registry);
  checkOutput(output);
  checkPrograms();
  updateVersion(version);
  mkdirSync(output, { recursive: true });
  const options = { version, output, platforms: flags.platform, registry: flags.registry, buildFlags: flags.buildFlag };
  process.stdout.write(await buildArtifacts(root, options));
}

await new Command("npm run release --")
  .argument("<version>", "such as 1.2.3 or 1.2.3-rc.1")
  .option("--version-only", "set the version, record its names and build nothing")
  .option("--output <folder>", "an empty or new folder for the files (default: release/)")
  .option("--platform <list>", "image platforms, such as linux/amd64,linux/arm64 (default: this host's)")
  .option("--registry <prefix>", "such as ghcr.io/example; the chart's default image becomes PREFIX/haptic")
  .option("--build-flag <flag>", "a flag for `buildah bud`; repeatable", collect, [])
  .action(release)
  .parseAsync()
  .catch((error: Error) => {
    process.stderr.write(`${error.message}\n`);
    process.exitCode = 1;
  });
