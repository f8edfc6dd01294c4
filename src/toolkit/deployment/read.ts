/** Reads what the controller has published about its deployment. It needs no connection to a pod. */
import { setTimeout as sleep } from "node:timers/promises";
import { KubeError, messageOf, PublishError } from "../../common/errors.ts";
import type { HAProxyCfg } from "../../engine/config/index.ts";
import { type QuarantineRecord, QuarantineStore, type StoredContent } from "../../controller/index.ts";
import type { KubeClient } from "../../adapters/kube/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import { readPublication } from "../../adapters/publish/index.ts";

export interface Deployment {
  /** Undefined if nothing is published, or it cannot be read. */
  readonly published: { readonly cfg: HAProxyCfg; readonly plan: RenderPlan } | undefined;
  readonly records: readonly QuarantineRecord[];
  readonly keySets: readonly StoredContent[];
  readonly notChecked: readonly string[];
}

interface Source {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
}

const ATTEMPTS = 3;
const RETRY_MS = 500;

/** Retries, because a publication in progress replaces the objects one by one. */
export async function readFiles(
  source: Source,
  signal: AbortSignal,
  attempt = 1,
): Promise<Deployment["published"] | Error> {
  try {
    return await readPublication(source.kube, source.namespace, source.configName, signal);
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) return error;
    if (!(error instanceof PublishError || (error instanceof KubeError && error.status === 404))) throw error;
    return attempt === ATTEMPTS ? error : sleep(RETRY_MS).then(() => readFiles(source, signal, attempt + 1));
  }
}

/** The conditions of a HAProxyCfg that are false while the pods may run other files. */
const CAVEATS: Readonly<Record<string, string>> = {
  Ready: "HAProxy pods that run other files",
  Synced: "Changes that are deployed but not published",
};

export async function readDeployment(source: Source, signal: AbortSignal): Promise<Deployment> {
  const notChecked: string[] = [];
  const log = { warn: () => notChecked.push("The quarantine: its Secret cannot be read.") };
  const [published, { records, keySets = [] }] = await Promise.all([
    readFiles(source, signal),
    new QuarantineStore({ ...source, haproxyVersion: "", log }).read(signal),
  ]);
  if (published === undefined || published instanceof Error) {
    const cause = published === undefined ? "the controller has published none" : messageOf(published);
    return { published: undefined, records, keySets, notChecked: [`The deployed files: ${cause}.`, ...notChecked] };
  }
  for (const { type, status, message } of published.cfg.status?.conditions ?? []) {
    if (status === "False" && type in CAVEATS) notChecked.push(`${CAVEATS[type]}: ${message}.`);
  }
  return { published, records, keySets, notChecked };
}
