/** Publishes the newest validated render output as a HAProxyCfg and its file objects. */
import { fromPromise } from "xstate";
import { jitteredBackoff } from "../../../common/backoff.ts";
import { publisherMachine, publisherReads } from "../../../../machines/controller/leader/publisher.ts";
import type { PublicationReport, PublisherInput } from "../../../../machines/controller/leader/publisher.ts";
import { dataplaneTimings } from "../../../engine/config/index.ts";
import { toPublishProblem, type Publisher } from "../../../adapters/publish/index.ts";
import { component } from "../../actors/feature.ts";
import type { Feature } from "../../actors/feature.ts";
import { onBus } from "../../actors/component.ts";
import type { ControllerPorts } from "../../ports.ts";
import type { Bus } from "../../actors/bus.ts";
import type { RunningActors } from "../../actors/actor-registry.ts";
import type { IterationManager } from "../../config/iteration-manager.ts";

interface PublisherDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly iterations: IterationManager;
  readonly publishing: Publisher;
}

export function publisherFeature({ ports, publishing, iterations, bus, actors }: PublisherDeps): Feature {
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
    deferralMs: () => publishing.deferralMs,
    intervalMs: () => dataplaneTimings(iterations.serving?.config.assembled.spec ?? {}).configPublishInterval,
    backoffMs: jitteredBackoff(ports.random, 1_000, 15_000),
    reasonOf: (error) => toPublishProblem(error).reason,
  });
  return { components: [component("term", machine, input)], variables: { published: () => publishing.view() } };
}
