/**
 * Installs the "parts" (external dependencies, such as HAProxy or helm) that the selected test files need. A test whose
 * part is unavailable skips itself, but no test runs without HAProxy.
 */
import { locateHaproxy } from "../../../src/adapters/haproxy/index.ts";
import { installableVersions } from "../../../src/adapters/haproxy/binary/locate.ts";
import { provideAioquic } from "../../parts/aioquic.ts";
import { provideArm64 } from "../../parts/arm64.ts";
import { provideGuestKernel } from "../../parts/emulated-node/index.ts";
import { provideGoPrograms } from "../../parts/go-programs.ts";
import { provideDocker } from "../../parts/docker.ts";
import { provideKeycloak } from "../../parts/keycloak.ts";
import { provideModSecurity, provideNginx } from "../../parts/nginx.ts";
import { provideDebianPackage } from "../../parts/debian.ts";
import { providePolicyEngine } from "../../parts/policy-engine/index.ts";
import { CONTROL_PLANE, provideOldestKubernetes, providePrograms } from "../../parts/programs.ts";
import { provideNode } from "../../parts/real-node.ts";
import { provideRegistry } from "../../parts/registry.ts";
import { provideSpop } from "../../parts/spop.ts";
import { provideVarnish } from "../../parts/varnish.ts";
import { provideXdsProtos } from "../../parts/xds-protos.ts";
import { type HaproxyVersion, haproxyVariable, testHaproxy } from "../parts.ts";
import { includesTier, oneOf, type Part, PARTS, type Tier } from "./directives.ts";

const search = { needsLua: true, environment: process.env, say: console.log };

/** Throws HaproxyNotFoundError. */
export async function provideHaproxy(versions: readonly HaproxyVersion[]): Promise<void> {
  for (const version of versions) {
    if (testHaproxy(version) === undefined) {
      process.env[haproxyVariable(version)] = (await locateHaproxy({ ...search, wanted: version })).path;
    }
  }
}

/** The supported version in `HAPTIC_HAPROXY`, else the newest on PATH or in the cache. */
async function findInstalledVersion(): Promise<HaproxyVersion | undefined> {
  const named = process.env["HAPTIC_HAPROXY"];
  for (const wanted of [...(named ? [named] : []), ...installableVersions]) {
    const found = await locateHaproxy({ ...search, wanted, install: false }).catch(() => undefined);
    const version = installableVersions.find((each) => found?.version.startsWith(`${each}.`));
    if (version === undefined) continue;
    process.env[haproxyVariable(version)] = found!.path;
    console.log(`HAProxy ${found!.version} (${found!.path})`);
    return version;
  }
  return undefined;
}

/** The fast tier runs on any supported version. Many tests of the higher tiers require 3.4. */
async function selectHaproxyVersions(tier: Tier): Promise<readonly HaproxyVersion[]> {
  if (includesTier(tier, "full")) return installableVersions;
  const installed = tier === "fast" && !process.env["HAPTIC_TEST_HAPROXY"] ? await findInstalledVersion() : undefined;
  if (installed !== undefined && installed !== "3.4") process.env["HAPTIC_TEST_HAPROXY"] = installed;
  const version = oneOf(installableVersions, process.env["HAPTIC_TEST_HAPROXY"] || "3.4", "HAPTIC_TEST_HAPROXY");
  return tier === "fast" ? [version] : ["3.4", version];
}

export async function provideParts(needed: ReadonlySet<Part>, tier: Tier): Promise<void> {
  const providers: Record<Part, () => Promise<unknown>> = {
    haproxy: async () => provideHaproxy(await selectHaproxyVersions(tier)),
    kubernetes: () => providePrograms(CONTROL_PLANE),
    "oldest-kubernetes": () => provideOldestKubernetes(),
    kubectl: () => providePrograms(["kubectl"]),
    helm: () => providePrograms(["helm"]),
    helm3: () => providePrograms(["helm3"]),
    actionlint: () => providePrograms(["actionlint"]),
    nvim: () => providePrograms(["nvim"]),
    traefik: () => providePrograms(["traefik"]),
    argocd: () => providePrograms(["argocd"]),
    "oauth2-proxy": () => providePrograms(["oauth2-proxy"]),
    node: () => provideNode(),
    docker: () => provideDocker(console.log),
    valkey: () => providePrograms(["valkey-server", "valkey-cli"]),
    postgres: () => providePrograms(["postgres"]),
    spop: () => provideSpop(console.log),
    "grpc-server": () => provideGoPrograms(["grpc-server"], console.log),
    coraza: () => provideGoPrograms(["coraza-agent"], console.log),
    "cert-manager": () => provideGoPrograms(["cert-manager"], console.log),
    "external-dns": () => provideGoPrograms(["external-dns"], console.log),
    flux: () => provideGoPrograms(["source-controller", "helm-controller"], console.log),
    "policy-engine": () => providePolicyEngine(console.log),
    varnish: () => provideVarnish(console.log),
    keycloak: () => provideKeycloak(console.log),
    modsecurity: () => provideModSecurity(console.log),
    nginx: () => provideNginx(console.log),
    pebble: () => provideDebianPackage("pebble", console.log),
    crowdsec: () => provideDebianPackage("crowdsec", console.log),
    registry: () => provideRegistry(console.log),
    aioquic: () => provideAioquic(console.log),
    "xds-protos": () => provideXdsProtos(console.log),
    arm64: () => provideArm64(console.log),
    "guest-kernel": () => provideGuestKernel(console.log),
  };
  for (const part of PARTS) if (needed.has(part)) await providers[part]();
}
