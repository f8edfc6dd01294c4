/**
 * Runner directives: `// runner: …` lines in a test file, or the same lines without the prefix in a `.runner` file, which
 * applies to its folder and all folders below. The nearest directive wins; `needs` and `area` accumulate.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** Each tier includes the ones before it. */
export const TIERS = ["fast", "ci", "full", "release"] as const;
export type Tier = (typeof TIERS)[number];
export const includesTier = (tier: Tier, other: Tier): boolean => TIERS.indexOf(tier) >= TIERS.indexOf(other);

export const PARTS = [
  "haproxy",
  "kubectl",
  "kubernetes",
  "helm",
  "helm3",
  "node",
  "aioquic",
  "xds-protos",
  "spop",
  "coraza",
  "grpc-server",
  "cert-manager",
  "external-dns",
  "flux",
  "policy-engine",
  "valkey",
  "argocd",
  "postgres",
  "varnish",
  "keycloak",
  "nginx",
  "modsecurity",
  "traefik",
  "nvim",
  "oauth2-proxy",
  "actionlint",
  "registry",
  "pebble",
  "crowdsec",
  "docker",
  "oldest-kubernetes",
  "arm64",
  "guest-kernel",
] as const;
export type Part = (typeof PARTS)[number];

export interface TestFile {
  readonly file: string;
  tier: Tier;
  /** The file belongs to `npm run test:install`, and not to `npm run test:full`. */
  isInstallation: boolean;
  alone: boolean;
  openRealm: boolean;
  /** The file may run in a process that has run other files. */
  sharesProcess: boolean;
  /** The full tier runs a job for this many new seeds each day, and for each seed that has failed. */
  seeds?: number;
  /** The full tier divides the file's cases among this many jobs. */
  shares?: number;
  limitMs: number;
  readonly needs: Part[];
  /** External dependencies that the file needs only in the full tier. */
  readonly fullNeeds: Part[];
  readonly areas: string[];
}

export function oneOf<T extends string>(allowed: readonly T[], value: string, where: string): T {
  const found = allowed.find((candidate) => candidate === value);
  if (found === undefined) throw new Error(`${where}: expected one of ${allowed.join(", ")}, got "${value}"`);
  return found;
}

function apply(test: TestFile, directive: string, source: string): void {
  const [keyword, ...values] = directive.split(/[ ,]+/);
  if (directive === "alone") test.alone = true;
  else if (directive === "installation") test.isInstallation = true;
  else if (directive === "open realm") test.openRealm = true;
  else if (/^(shared|own) process$/.test(directive)) test.sharesProcess = keyword === "shared";
  else if (/^seeds [1-9]\d*$/.test(directive)) test.seeds = Number(values[0]);
  else if (/^shares [1-9]\d*$/.test(directive)) test.shares = Number(values[0]);
  else if (/^limit \d+ s$/.test(directive)) test.limitMs = Number(values[0]) * 1_000;
  else if (keyword === "tier") test.tier = oneOf(TIERS, values.join(" "), source);
  else if (keyword === "needs") test.needs.push(...values.map((value) => oneOf(PARTS, value, source)));
  else if (keyword === "needs-in-full") test.fullNeeds.push(...values.map((value) => oneOf(PARTS, value, source)));
  else if (keyword === "area") test.areas.push(...values);
  else throw new Error(`${source}: unknown runner directive "${directive}"`);
}

function applyFolder(test: TestFile, folder: string, root: string): void {
  if (folder.startsWith(`${root}/`)) applyFolder(test, dirname(folder), root);
  const source = join(folder, ".runner");
  if (!existsSync(source)) return;
  for (const [line] of readFileSync(source, "utf8").matchAll(/^[^#\s].*$/gm)) apply(test, line.trim(), source);
}

export function readDirectives(file: string, root: string): TestFile {
  const test: TestFile = {
    file,
    tier: "fast",
    isInstallation: false,
    alone: false,
    openRealm: false,
    sharesProcess: false,
    limitMs: 180_000,
    needs: [],
    fullNeeds: [],
    areas: [],
  };
  applyFolder(test, dirname(resolve(file)), root);
  const text = readFileSync(file, "utf8");
  for (const [, directive] of text.matchAll(/^\/\/ runner: (.+)$/gm)) apply(test, directive!, file);
  if (/\b(test|missing)Haproxy\(/.test(text)) test.needs.push("haproxy");
  if (test.needs.includes("node")) test.isInstallation = true;
  // Such a file starts itself again in namespaces, and exits.
  if (text.includes("isolated(import.meta")) test.sharesProcess = false;
  // `npm test` downloads nothing but HAProxy.
  if (test.tier === "fast" && test.needs.some((part) => part !== "haproxy")) test.tier = "ci";
  return test;
}
