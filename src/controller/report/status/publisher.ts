/** Publishes the newest validated render output as a HAProxyCfg and its file objects. */
import { fromPromise } from "xstate";
import { jitteredBackoff } from "../../../common/backoff.ts";
import { publisherMachine, publisherReads } from "../../../../machines/controller/leader/publisher.ts";
import type { PublicationReport, PublisherInput } from "../../../../machines/controller/leader/publisher.ts";
import { dataplaneTimings } from "../../../engine/config/index.ts";
import { toPublishProblem } from "../../../adapters/publish/index.ts";
import { component } from "../../actors/feature.ts";
import type { Feature } from "../../actors/feature.ts";
import type { ControllerServices } from "../../services.ts";
import { onBus } from "../../actors/component.ts";

export function publisherFeature({ ports, publishing, iterations, bus, actors }: ControllerServices): Feature {
  const machine = onBus(
    publisherMachine.provide({
      actors: {
        read: fromPromise<void>(({ signal }) => publishing.read(signal)),
        publish: fromPromise<PublicationReport>(({ signal }) => publishing.publish(signal)),
      },
    }),
    publisherReads,
    bus,
    actors,
    { deferred: publisherReads },
  );
  const input = (): PublisherInput => ({
    differs: () => publishing.differs(),
    intervalMs: () => dataplaneTimings(iterations.serving?.config.assembled.spec ?? {}).configPublishInterval,
    backoffMs: jitteredBackoff(ports.random, 1_000, 15_000),
    reasonOf: (error) => toPublishProblem(error).reason,
  });
  return { components: [component("term", machine, input)], variables: { published: () => publishing.view() } };
}
