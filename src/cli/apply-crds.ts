/** `haptic apply-crds`: applies HAPTIC's CRDs to a cluster, because Helm installs CRDs but never upgrades them. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { packagePath } from "../common/package-path.ts";
import { parseYaml } from "../engine/manifest/index.ts";
import type { KubeObject } from "../engine/stores/types.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags } from "./program/flags.ts";

const CRDS = { apiVersion: "apiextensions.k8s.io/v1", resource: "customresourcedefinitions" };

export const command = defineCommand({
  description: "Create or update this version's CRDs with server-side apply.",
  flags: clusterFlags("No effect, because CRDs are cluster-wide"),
  run: (flags) =>
    withCluster(flags, async ({ kube }) => {
      const folder = packagePath("crds");
      for (const file of readdirSync(folder)) {
        const crd = parseYaml(readFileSync(join(folder, file), "utf8"))[0] as KubeObject;
        await kube.apply(CRDS, crd, { force: true, fieldManager: "haptic-crd-installer" });
        process.stdout.write(`${crd.metadata.name} applied\n`);
      }
      return 0;
    }),
});
