/** Checks the certificates of the controller, the agents and the webhook, and those that HAProxy serves. */
import type { X509Certificate } from "node:crypto";
import { readPublishedCertificates } from "../../../publish/index.ts";
import { error, type Finding, warning } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";
import { isTrusted, parseCertificates, readTlsSecret, type TlsSecret } from "../tls-secret.ts";
import { controllerFlag, mountedSecret } from "../workloads.ts";

const DAY_MS = 86_400_000;
const WARNING_MS = 14 * DAY_MS;
const REISSUE =
  "Run `helm upgrade`, which reissues the chart's certificates. With cert-manager, check its Certificate.";

function* checkValidity(
  object: string,
  certificate: X509Certificate,
  fix: string,
  onInvalid = error,
): Generator<Finding> {
  const { validFromDate: from, validToDate: to } = certificate;
  const names = certificate.subjectAltName ?? certificate.subject;
  const left = to.getTime() - Date.now();
  // Warn about a short-lived certificate only in the last quarter of its lifetime.
  const threshold = Math.min(WARNING_MS, (to.getTime() - from.getTime()) / 4);
  if (left < 0)
    yield onInvalid("CertificateExpired", object, `The certificate for ${names} expired at ${to.toISOString()}.`, fix);
  else if (from.getTime() > Date.now())
    yield onInvalid(
      "CertificateInvalid",
      object,
      `The certificate for ${names} is not valid before ${from.toISOString()}.`,
      fix,
    );
  else if (left < threshold)
    yield warning("CertificateExpiring", object, `The certificate for ${names} expires at ${to.toISOString()}.`, fix);
}

function* checkMutualTls(controller: TlsSecret, agent: TlsSecret, agentName: string): Generator<Finding> {
  if (controller.chain[0] === undefined || agent.chain[0] === undefined) return;
  const report = (object: string, problem: string): Finding =>
    error(
      "AgentTlsMismatch",
      object,
      `${problem}, so the controller cannot reach the agents.`,
      "Delete both Secrets and run `helm upgrade`, or issue both from one CA.",
    );
  for (const [own, peer] of [
    [controller, agent],
    [agent, controller],
  ] as const)
    if (!isTrusted(own.chain, peer.cas)) yield report(own.object, `ca.crt of ${peer.object} does not trust it`);
  if (agent.chain[0].checkHost(agentName) === undefined) yield report(agent.object, `It is not valid for ${agentName}`);
}

export async function* checkCertificates(release: Release): AsyncGenerator<Finding> {
  const published = await release.published();
  // A tenant's expired certificate does not make the release unhealthy.
  for (const { path, bytes } of published === undefined
    ? []
    : await readPublishedCertificates(release.kube, published, release.signal)) {
    const [leaf] = parseCertificates(bytes);
    if (leaf !== undefined)
      yield* checkValidity(`File ${path}`, leaf, "Renew the TLS Secret that it comes from.", warning);
  }

  const { spec } = (await release.controller()).spec.template;
  const [pod] = await release.haproxyPods();
  const names = [
    mountedSecret(
      spec,
      "run",
      controllerFlag(spec, "--agent-tls-dir", "AGENT_TLS_DIR") ?? "/etc/haptic/controller-tls",
    ),
    pod === undefined ? undefined : mountedSecret(pod.spec, "agent", "/etc/haptic/agent-tls"),
    mountedSecret(spec, "run", controllerFlag(spec, "--webhook-cert-dir", "WEBHOOK_CERT_DIR") ?? ""),
  ];
  const secrets = await Promise.all(
    names.map(async (name) => (name === undefined ? undefined : readTlsSecret(release, name))),
  );
  for (const { object, chain, problem } of secrets.filter((secret) => secret !== undefined)) {
    if (problem === undefined) yield* checkValidity(object, chain[0]!, REISSUE);
    else yield error("CertificateInvalid", object, problem, `Delete the Secret if it exists. ${REISSUE}`);
  }
  const [controller, agent] = secrets;
  const agentName =
    controllerFlag(spec, "--agent-tls-name", "AGENT_TLS_NAME") ?? `haptic-agent.${release.namespace}.svc`;
  if (controller !== undefined && agent !== undefined) yield* checkMutualTls(controller, agent, agentName);
}
