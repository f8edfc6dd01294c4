/** Describes the controller's own faults without their messages, which can quote templates and their output. */
import type { Fault } from "../../adapters/observe/index.ts";
import { type Finding, fromWarning } from "../findings/index.ts";

export interface FaultFinding extends Finding {
  /** `/debug/vars/faults` has the fault's message. */
  readonly hasMessage: true;
}

const CAUSES: Readonly<Record<string, string>> = {
  ConfigMissing: "The configuration does not exist, so no change is deployed.",
  ConfigInvalid: "The configuration is invalid, and was not activated.",
  LoadGateFailed: "The configuration fails its validation tests, and was not activated.",
  TestsFailed: "The new configuration fails its validation tests, so the previous one stays active.",
  RenderFailed: "The templates fail to render, so no change is deployed.",
  HAProxyValidationFailed: "HAProxy rejects the rendered configuration, so it is not deployed.",
  OutputValidationFailed: "A validator rejects the rendered files, so they are not deployed.",
  Unproven: "The controller cannot check the rendered configuration with HAProxy.",
  WatchFailed: "The controller cannot watch this resource, so it misses changes.",
  LeaseUnreachable: "The controller cannot reach its Lease, so it cannot lead.",
  LeadershipContested: "Another controller deploys to the same HAProxy pods.",
  AgentUnreachable: "The controller cannot reach the pod's agent, so the pod gets no changes.",
  ApplyFailed: "The pod could not apply the latest configuration.",
  ResourceApplyFailed: "The controller cannot write an object that the templates render.",
  StatusPatchFailed: "The controller cannot write an object's status.",
  StatusWriteFailed: "The controller cannot write the configuration's status.",
  EventWriteFailed: "The controller cannot record Events.",
  PublishFailed: "The controller cannot publish the rendered configuration. Traffic is not affected.",
  Unpublishable: "The rendered configuration is too large to publish. Traffic is not affected.",
  ComponentFailed: "This part of the controller has crashed.",
  HTTPFetchFailed: "The controller cannot download a URL that the templates use.",
  HTTPContentRejected: "The content at a URL that the templates use was rejected.",
  ClientListEmpty: "A URL of a client list answers with no addresses.",
  HTTPContentRevoked: "The content at a URL that the templates use was withdrawn.",
};

export function describeFault({ object, reason }: Fault): FaultFinding {
  const words = reason.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  const message = Object.hasOwn(CAUSES, reason) ? CAUSES[reason]! : `The controller reports: ${words}.`;
  return { ...fromWarning({ object, reason, message }), hasMessage: true };
}
