/**
 * The support bundle. It copies only the fields that are named here, because templates, settings, annotations,
 * arguments, environment variables and logs can all hold credentials.
 */
import manifest from "../../../package.json" with { type: "json" };
import { leaseNameOf } from "../../engine/config/index.ts";
import { messageOf, UsageError } from "../../common/errors.ts";
import { replaceFile } from "../../common/replace-file.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Release } from "./release.ts";
import type { Report } from "./report.ts";
import { containersOf, type Pod, statusesOf } from "./workloads.ts";

const pick = (object: Readonly<Record<string, unknown>>, ...keys: string[]): object =>
  Object.fromEntries(keys.map((key) => [key, object[key]]));

const identify = ({ metadata }: KubeObject): object =>
  pick(metadata, "name", "namespace", "labels", "generation", "creationTimestamp");

const withStatus = (object: KubeObject | undefined): object | null =>
  object === undefined ? null : { ...identify(object), status: object["status"] };

const describePod = (pod: Pod): object => ({
  ...identify(pod),
  node: pod.spec.nodeName,
  phase: pod.status?.phase,
  conditions: pod.status?.conditions,
  containers: containersOf(pod.spec).map(({ name, image, resources }) => {
    const { ready, restartCount, state, lastState } = statusesOf(pod).find((status) => status.name === name) ?? {};
    const { reason: lastExitReason, exitCode: lastExitCode } = lastState?.terminated ?? {};
    return {
      name,
      image,
      resources,
      ready,
      restartCount,
      waiting: state?.waiting?.reason,
      lastExitReason,
      lastExitCode,
    };
  }),
});

/** Writes the bundle. A part that cannot be read contains its error instead. */
export async function writeBundle(path: string, release: Release, report: Report): Promise<void> {
  const parts: Record<string, () => Promise<unknown>> = {
    report: async () => report,
    client: async () => ({ version: manifest.version, node: process.versions.node, time: new Date() }),
    config: async () => withStatus(await release.config()),
    libraries: async () => (await release.libraries()).map(withStatus),
    watches: async () => (await release.resolved()).resolution,
    published: async () => withStatus(await release.published()),
    "controller-pods": async () => (await release.controllerPods()).map(describePod),
    "haproxy-pods": async () => (await release.haproxyPods()).map(describePod),
    lease: async () => {
      const name = leaseNameOf((await release.resolved()).assembled.spec);
      return (await release.get(release.target("coordination.k8s.io/v1", "leases"), name))?.["spec"] ?? null;
    },
    events: async () =>
      (await release.list(release.target("v1", "events"))).map((event) =>
        pick(event, "involvedObject", "type", "reason", "message", "count", "eventTime", "lastTimestamp"),
      ),
  };
  const { strToU8, zipSync } = await import("fflate");
  const files: Record<string, Uint8Array> = {};
  for (const [name, read] of Object.entries(parts)) {
    const content = await read().catch((error: unknown) => ({ error: messageOf(error) }));
    files[`${name}.json`] = strToU8(`${JSON.stringify(content, null, 2)}\n`);
  }
  const zip = zipSync(files);
  try {
    replaceFile(path, zip, 0o600);
  } catch (error) {
    throw new UsageError(`--bundle: ${messageOf(error)}`, "Name a file in a folder that you can write to.");
  }
}
