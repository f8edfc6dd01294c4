/** `haptic schemas pull`: saves a cluster's OpenAPI documents for `--schema-dir`. */
import { join } from "node:path";
import { replaceFile } from "../common/replace-file.ts";
import { candidateVersions } from "../engine/config/index.ts";
import { withCluster } from "../toolkit/input/cluster.ts";
import { load } from "../toolkit/input/loading.ts";
import { createOutputDirectory } from "./output/directory.ts";
import { say } from "./output/print.ts";
import { warnAboutStaleFiles } from "./output/stale-files.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags, fileFlag } from "./program/flags.ts";

export const command = defineCommand({
  description: "Download the cluster's OpenAPI v3 schemas, one file per API version, for use with --schema-dir.",
  flags: {
    "output-dir": { value: "dir", default: "schemas", help: "Directory to write to" },
    file: { ...fileFlag, help: "Download only the API versions that this configuration watches" },
    ...clusterFlags("No effect, because schemas are cluster-wide"),
  },
  epilog: "Exit codes: 0 success; 1 a schema could not be downloaded; 2 usage error.",
  run: (flags) =>
    withCluster(flags, async ({ kube }) => {
      const watched =
        flags.file.length === 0
          ? undefined
          : Object.values(load(flags.file).merged.spec.watchedResources ?? {}).flatMap(candidateVersions);
      const served = new Set(
        (await kube.discover()).map(({ group, version }) => (group === "" ? version : `${group}/${version}`)),
      );
      const versions = [...served].filter((version) => watched?.includes(version) ?? true).sort();
      const directory = flags["output-dir"];
      createOutputDirectory(directory);
      const written: string[] = [];
      // One at a time: each request has a short timeout, which parallel downloads would exceed on a slow link.
      for (const version of versions) {
        const response = (await kube.openApi([version])).get(version)!;
        if ("missing" in response) {
          say(`${version}: ${response.missing}`);
          continue;
        }
        const name = `${version.replaceAll("/", "_")}.json`;
        replaceFile(join(directory, name), `${JSON.stringify(response.document)}\n`);
        written.push(name);
      }
      say(`${written.length} files written to ${directory}`);
      warnAboutStaleFiles(directory, written);
      return written.length === versions.length ? 0 : 1;
    }),
});
