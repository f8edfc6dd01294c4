/** The Secret that cert-manager would write for a Certificate. */
export async function issueSecret(authority, { metadata: { namespace }, spec }) {
  const usage = spec.usages?.includes("client auth") ? "client" : "server";
  const { certificate, key } = await authority.issue(spec.dnsNames, usage);
  return {
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { name: spec.secretName, namespace, labels: spec.secretTemplate?.labels },
    stringData: { "tls.crt": certificate, "tls.key": key, "ca.crt": authority.certificate },
  };
}
