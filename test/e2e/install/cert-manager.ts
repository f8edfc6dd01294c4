/** A stand-in for cert-manager's CA issuer and CA injector. */
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { until } from "./release.ts";
import { defineForeignKinds } from "./variants.ts";

const labels = { issuer: "stand-in" };

async function issueAll({ node, kubectl }) {
  const list = async (kind) => JSON.parse(await kubectl("get", kind, "--output=json")).items;
  const isInjected = ({ metadata }) => metadata.annotations?.["cert-manager.io/inject-ca-from"];
  const webhook = await until("a webhook asks for its CA", async () =>
    (await list("validatingwebhookconfigurations")).find(isInjected),
  );
  // Helm deletes its own Secrets last, after it has created the Certificates.
  const webhookSecret = `secret/${isInjected(webhook).split("/")[1]}`;
  await kubectl("wait", "--for=delete", webhookSecret, timeoutFlag(30));
  const authority = await createAuthority("cert-manager", new Date());
  for (const { metadata, spec } of (await list("certificates")).filter((each) => !each.spec.isCA)) {
    const usage = spec.usages.includes("client auth") ? "client" : "server";
    const { certificate, key } = await authority.issue(spec.dnsNames, usage);
    const secret = {
      apiVersion: "v1",
      kind: "Secret",
      type: "kubernetes.io/tls",
      metadata: { name: spec.secretName, namespace: metadata.namespace, labels },
      stringData: { "tls.crt": certificate, "tls.key": key, "ca.crt": authority.certificate },
    };
    await kubectl("wait", "--for=delete", `secret/${spec.secretName}`, timeoutFlag(30));
    await node.exec(["kubectl", "create", "-f", "-"], JSON.stringify(secret));
  }
  const webhooks = webhook.webhooks.map(({ name }) => ({
    name,
    clientConfig: { caBundle: btoa(authority.certificate) },
  }));
  await kubectl(
    "patch",
    webhook.kind,
    webhook.metadata.name,
    `--patch=${JSON.stringify({ metadata: { labels }, webhooks })}`,
  );
}

/** Issues the Certificates that `upgrade` creates. Then deletes what it wrote, so that Helm can own it again. */
export async function withCertManager(release, upgrade) {
  await defineForeignKinds(release.node);
  try {
    await Promise.all([upgrade(), issueAll(release)]);
  } finally {
    await release.kubectl("delete", "secrets,validatingwebhookconfigurations", "--selector=issuer=stand-in");
  }
}
