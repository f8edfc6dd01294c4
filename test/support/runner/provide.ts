/**
 * Installs the "parts" (external dependencies, such as HAProxy or helm) that the selected test files need. A test whose
 * part is unavailable skips itself.
 */
import { installableVersions, locateHaproxy } from "../../../src/haproxy/index.ts";
import { provideAioquic } from "../../parts/aioquic.ts";
import { provideCoraza } from "../../parts/coraza.ts";
import { provideNginx } from "../../parts/nginx.ts";
import { CONTROL_PLANE, providePrograms } from "../../parts/programs.ts";
import { provideNode } from "../../parts/real-node.ts";
import { provideRegistry } from "../../parts/registry.ts";
import { provideSpop } from "../../parts/spop.ts";
import { provideVarnish } from "../../parts/varnish.ts";
import { provideXdsProtos } from "../../parts/xds-protos.ts";
import { type HaproxyVersion, haproxyVariable, testHaproxy } from "../parts.ts";
import { clusterVersion } from "../tier.ts";
import { type Part, PARTS, type Tier } from "./directives.ts";

export async function provideHaproxy(versions: readonly HaproxyVersion[]): Promise<void> {
  for (const version of versions.filter((version) => testHaproxy(version) === undefined)) {
    try {
      const { path } = await locateHaproxy({ wanted: version, environment: process.env, say: console.log });
      process.env[haproxyVariable(version)] = path;
    } catch (error) {
      console.log(`HAProxy ${version} is unavailable: ${(error as Error).message}`);
    }
  }
}

export async function provideParts(needed: ReadonlySet<Part>, tier: Tier): Promise<void> {
  const options = { compile: tier !== "fast" };
  const providers: Record<Part, () => Promise<unknown>> = {
    haproxy: () => provideHaproxy(tier === "full" ? installableVersions : ["3.4", clusterVersion]),
    kubernetes: () => providePrograms(CONTROL_PLANE, options),
    kubectl: () => providePrograms(["kubectl"], options),
    helm: () => providePrograms(["helm"], options),
    helm3: () => providePrograms(["helm3"], { compile: false }),
    actionlint: () => providePrograms(["actionlint"], { compile: false }),
    "oauth2-proxy": () => providePrograms(["oauth2-proxy"], { compile: false }),
    node: () => provideNode(),
    valkey: () => providePrograms(["valkey-server", "valkey-cli"], { compile: false }),
    spop: () => provideSpop(console.log),
    coraza: () => provideCoraza(console.log),
    varnish: () => provideVarnish(console.log),
    nginx: () => provideNginx(console.log),
    registry: () => provideRegistry(console.log),
    aioquic: () => provideAioquic(console.log),
    "xds-protos": () => provideXdsProtos(console.log),
  };
  for (const part of PARTS) if (needed.has(part)) await providers[part]();
}
