/** Incidents between a client and HAProxy: certificates, and a load balancer in front. */
import { createAuthority } from "../../../../src/adapters/pki/authority.ts";
import { certificates, gateway, listener } from "../../../libraries/gateway/objects.ts";
import { secret } from "../../../libraries/harness/index.ts";
import { type Incident, site } from "./incident.ts";
import { attached } from "./routes.ts";

export const BALANCER = "127.0.0.5";
/** The CAs that the client trusts. */
export const trusted: string[] = [];

/** The certificate is valid for 30 days, which start in `days`. */
async function issue(host: string, days = 0) {
  const authority = await createAuthority(`ca-${trusted.length}`, new Date(Date.now() + days * 86_400_000));
  trusted.push(authority.certificate);
  return authority.issue([host], "server");
}

const validSecret = async (namespace: string) => secret(`${namespace}/tls`, await issue(`${namespace}.test`));
export const defaultSecret = secret("default/default-certificate", await issue("default.test"));

/** An Ingress whose Secret is `broken` at first, and then holds a valid certificate. */
const withSecret = async (namespace: string, broken: object) => ({
  namespace,
  url: `https://${namespace}.test/`,
  broken: [site(namespace, {}, { tls: [{ secretName: "tls", hosts: [`${namespace}.test`] }] }), broken],
  client: "untrusted",
  apply: [await validSecret(namespace)],
});

const halfRenewed = { ...(await issue("renewed.test")), key: (await issue("renewed.test")).key };

export const CLIENT_INCIDENTS: Incident[] = [
  {
    title: "the TLS Secret is in another namespace",
    ...(await withSecret("astray", secret("default/tls", await issue("astray.test")))),
    cause: /^Ingress astray\/site: .*Secret "tls" does not exist.*Secret default\/tls is in another namespace/,
    fix: /Create the Secret in the namespace astray/,
  },
  {
    title: "a renewed certificate has the old key",
    ...(await withSecret("renewed", secret("renewed/tls", halfRenewed))),
    cause: /^Ingress renewed\/site: .*Secret "tls" has no usable tls.crt and tls.key: .*key/,
    fix: /certificate and its key/,
  },
  {
    title: "the certificate has expired",
    ...(await withSecret("expired", secret("expired/tls", await issue("expired.test", -40)))),
    cause: /^Secret expired\/tls: .*expired at/,
    fix: /Renew the certificate/,
  },
  {
    title: "the certificate is not valid yet",
    ...(await withSecret("early", secret("early/tls", await issue("early.test", 10)))),
    cause: /^Secret early\/tls: .*is not valid before/,
    fix: /a certificate that is already valid/,
  },
  {
    title: "the certificate names another host",
    ...(await withSecret("foreign", secret("foreign/tls", await issue("else.test")))),
    cause: /^Secret foreign\/tls: .*else.test is not valid for foreign.test/,
    fix: /Reissue the Secret's certificate/,
  },
  {
    title: "the Secret of a Gateway's only listener is missing",
    namespace: "bare",
    url: "https://bare.test:8444/",
    broken: [gateway("bare/edge", [listener("https", "HTTPS", 8444, { tls: certificates("tls") })]), attached("bare")],
    client: "ECONNRESET",
    cause: /^Gateway bare\/edge: .*Secret "tls" does not exist/,
    fix: /Create the Secret/,
    apply: [await validSecret("bare")],
  },
  {
    title: "the HTTPS redirect loops behind a load balancer that ends TLS",
    namespace: "loop",
    headers: { "x-forwarded-proto": "https" },
    broken: [site("loop", { "https-redirect": "true" })],
    client: 308,
    cause: /^Redirect loop: \S+https-redirect of Ingress loop\/site .*X-Forwarded-Proto was ignored/,
    fix: /If 127.0.0.5 is your load balancer, add it to spec.templatingSettings.extraContext.trustedProxies/,
    settings: { trustedProxies: [BALANCER] },
  },
  {
    title: "an allow list checks the load balancer's address",
    namespace: "office",
    headers: { "x-forwarded-for": "203.0.113.7" },
    broken: [site("office", { "allowlist-source-range": "203.0.113.0/24" })],
    client: 403,
    cause: /allow list rejects the address 127.0.0.5. X-Forwarded-For was ignored/,
    fix: /127.0.0.5, add it to spec.templatingSettings.extraContext.trustedProxies. The request then passes as 203.0.113.7/,
    settings: { trustedProxies: [BALANCER] },
  },
];
