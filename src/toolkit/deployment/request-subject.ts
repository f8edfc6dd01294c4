/** Renders objects as the controller would, to send requests through the result. */
import { ConfigError } from "../../common/errors.ts";
import { PODS_ALIAS } from "../../engine/config/index.ts";
import { type QuarantinedObject, type QuarantineRecord, renderOnce } from "../../controller/index.ts";
import { capabilitiesOf, createChecker, createSpawner, type LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import { compile } from "../input/compile.ts";
import { InputError } from "../../common/input-error.ts";
import type { Templates } from "../input/loading.ts";
import { ofTemplate } from "../input/problems.ts";
import type { ExternalSource, RenderContext, RenderService } from "../../engine/render/index.ts";
import type { StoreSet } from "../../engine/stores/index.ts";
import type { RequestSubject } from "../../adapters/validation/index.ts";
import { isolateFiles, withStandInKeys } from "../../diagnosis/explain/index.ts";
import { loadsForeignCode, toFault } from "./subject.ts";

/** What a cluster's controller remembers of earlier renders. */
export interface RenderHistory extends Pick<RenderContext, "deployed" | "previousMaps"> {
  readonly records: readonly QuarantineRecord[];
  readonly isStillRejected?: (record: QuarantineRecord) => boolean;
}

interface Options {
  readonly loaded: Templates;
  readonly stores: StoreSet;
  readonly haproxy: LocatedHaproxy;
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly external: Record<string, ExternalSource>;
  /** For the templates of `loaded`. It may have rendered other objects, but must be idle. */
  readonly service?: RenderService | undefined;
  /** HAProxy's check gets only these variables, and the sandbox's form of the files, in which it resolves no server. */
  readonly confinedTo?: NodeJS.ProcessEnv | undefined;
  /** For a cluster's objects. Their private keys are replaced for HAProxy's check. Requires `confinedTo`. */
  readonly history?: RenderHistory;
}

/** Throws InputError or ConfigError if a controller would deploy nothing. */
export async function renderForRequests(
  { loaded, stores, haproxy, now, external, service: given, confinedTo, history }: Options,
  signal: AbortSignal,
): Promise<RequestSubject & { readonly quarantined: readonly QuarantinedObject[] }> {
  const { spec } = loaded;
  const service = given ?? (await compile(loaded)).createService();
  const snapshot = stores.snapshot();
  const capabilities = capabilitiesOf(haproxy.version, haproxy.features);
  const spawner = createSpawner(confinedTo && { ...confinedTo, HAPTIC_WORKER_SOCKET: "worker" });
  const checker = createChecker({ binary: haproxy.path, spawner });
  try {
    const { outcome, context, quarantined, failure } = await renderOnce(
      {
        spec,
        service,
        context: {
          snapshot,
          haproxyPods: snapshot.alias(PODS_ALIAS),
          capabilities,
          renderMode: "reconcile",
          now,
          external,
          ...(history && { deployed: history.deployed, previousMaps: history.previousMaps }),
        },
        records: history?.records ?? [],
        isStillRejected: history?.isStillRejected,
        async check(files) {
          const written = history ? await withStandInKeys(files, new Date(now)) : files;
          return checker.check(confinedTo ? isolateFiles(written) : written, signal);
        },
        // The code of files is not run unasked. That of a cluster may be an earlier version's, and runs confined.
        needsCheck: (plan) => history !== undefined || !loadsForeignCode(plan),
      },
      signal,
    );
    if (outcome.result === undefined) throw new InputError(outcome.problems.map(ofTemplate));
    if (failure !== undefined) {
      throw new ConfigError(
        `a controller would reject the configuration: ${failure}`,
        [],
        "Find the template with `haptic render --check`.",
      );
    }
    return {
      outcome: { ...outcome, isolated: quarantined.map(toFault) },
      context,
      service,
      quarantined,
      aliases: Object.keys(spec.watchedResources ?? {}),
      extraContext: spec.templatingSettings?.extraContext ?? {},
      now,
      haproxy: haproxy.path,
      masksInput: false,
      signal,
    };
  } finally {
    await checker.close();
    await spawner.close();
  }
}
