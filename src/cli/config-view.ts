/**
 * `haptic config view`: reads from a cluster and prints the haproxy.cfg that the controller last published, or the
 * configuration merged with its libraries.
 */
import { zstdDecompressSync } from "node:zlib";
import { type HAProxyTemplateConfig, objectName } from "../engine/config/index.ts";
import { ConfigError, messageOf } from "../common/errors.ts";
import { formatYaml } from "../engine/manifest/index.ts";
import { MAX_FILE_BYTES } from "../adapters/publish/index.ts";
import {
  type Cluster,
  getConfig,
  getPublished,
  listLibraries,
  mergeLibraries,
  withCluster,
} from "../toolkit/input/cluster.ts";
import { toMergedConfig } from "./output/merged-config.ts";
import { defineCommand } from "./program/command.ts";
import { clusterFlags } from "./program/flags.ts";

async function readPublished(cluster: Cluster, config: HAProxyTemplateConfig): Promise<string | Buffer> {
  const published = await getPublished(cluster, config.metadata.name);
  if (published === undefined) {
    throw new ConfigError(
      `${objectName(config)} has no published HAProxyCfg`,
      [],
      "Check its status with `kubectl describe htplcfg`, or print the input with --input.",
    );
  }
  const { content, compressed } = published["spec"] as { readonly content: string; readonly compressed?: boolean };
  try {
    return compressed === true
      ? zstdDecompressSync(Buffer.from(content, "base64"), { maxOutputLength: MAX_FILE_BYTES })
      : content;
  } catch (error) {
    throw new ConfigError(`${objectName(published)}: cannot decompress spec.content: ${messageOf(error)}`, []);
  }
}

export const command = defineCommand({
  description: "Print the haproxy.cfg that the controller published, decompressed.",
  flags: {
    input: { help: "Print the HAProxyTemplateConfig merged with its libraries instead" },
    "crd-name": {
      value: "name",
      env: "CRD_NAME",
      help: "Name of the HAProxyTemplateConfig, if the namespace has several",
    },
    ...clusterFlags("Namespace of the configuration (default: the current namespace)"),
  },
  run: (flags) =>
    withCluster(flags, async (cluster) => {
      const config = await getConfig(cluster, flags["crd-name"]);
      if (flags.input) {
        process.stdout.write(formatYaml(toMergedConfig(config, mergeLibraries(config, await listLibraries(cluster)))));
      } else {
        process.stdout.write(await readPublished(cluster, config));
      }
      return 0;
    }),
});
