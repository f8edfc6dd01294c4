// runner: tier full
// runner: limit 300 s
/** A real kube-apiserver as the identity provider of JWT routes. */
import { Agent, request } from "undici";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { AllowList } from "../../../src/adapters/httpcontent/index.ts";
import { missingRealPlane, startRealPlane } from "../../cluster/kube/real-plane.ts";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { clusterVersion } from "../../support/tier.ts";
import { CONFIG } from "../harness/configuration.ts";
import { InProcessCluster } from "../harness/in-process.ts";
import { jwksUrl, provider, tokenOf } from "../system/issuer.ts";
import { clusterObjects, ingress, secret, service } from "../system/objects.ts";
import { eventually } from "../system/system.ts";

const ISSUER = "https://kubernetes.default.svc";
const SUBJECT = "system:serviceaccount:default:orders";
const test = needing(base, missingRealPlane() ?? missingHaproxy(clusterVersion));
const cluster = new InProcessCluster();
const addresses = await takeAddresses();
test.after(() => cluster.close().finally(() => addresses.release()));

async function issueToken(account, ...audiences) {
  const { body } = await request(`${cluster.url}/api/v1/namespaces/default/serviceaccounts/${account}/token`, {
    method: "POST",
    headers: { authorization: `Bearer ${cluster.plane.adminToken}`, "content-type": "application/json" },
    body: JSON.stringify({ spec: { audiences } }),
    dispatcher: new Agent({ connect: { ca: cluster.plane.ca }, allowH2: false, pipelining: 0 }),
  });
  return (await body.json()).status.token;
}

// A real API server accepts no endpoint on loopback, so HAProxy answers.
const route = (name) =>
  ingress("default", name, [`/${name}`], {
    "jwt-providers": `${name}, other`,
    "jwt-audience": "api",
    "jwt-claim-values": `sub=${SUBJECT}`,
    "fixed-response": "true",
    "fixed-response-code": "200",
  });
const statusOf = async (path, token) =>
  (await send(addresses.pod(0), { host: "default.test", path, headers: { authorization: `Bearer ${token}` } })).status;

test("service account tokens pass a route that names the cluster's own API server", async () => {
  await cluster.open(await startRealPlane(addresses.api));
  const common = { issuer: ISSUER, algorithm: "ES256", namespaces: ["default"] };
  const identityProviders = {
    own: { ...common, apiServer: true },
    remote: {
      ...common,
      jwksURL: `${cluster.url}/openid/v1/jwks`,
      ca: cluster.plane.ca,
      tokenSecret: "default/reader",
    },
    other: { ...common, issuer: "other", jwksURL: jwksUrl("/even") },
  };
  const { config, libraries } = withBundledLibraries([], {
    ...EMPTY_CONFIG,
    metadata: { name: CONFIG.name, namespace: "default" },
    spec: { templatingSettings: { extraContext: { identityProviders } } },
  });
  await cluster.apply(
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "orders" } },
    ...libraries.map(({ object }) => object),
    config,
    ...(await clusterObjects()),
    service("default"),
    ...["own", "remote"].map(route),
  );
  await cluster.startPod("haproxy", addresses.pod(0));
  const httpAllowList = new AllowList(`${addresses.api},${provider.address}`);
  await cluster.startReplica({ identity: "a", relativeBaseDir: true, httpAllowList });
  const token = await issueToken("orders", "api");
  await eventually("the token passes", async () => (await statusOf("/own", token)) === 200);
  assert.is(await statusOf("/own", await issueToken("orders")), 401);
  assert.is(await statusOf("/own", await issueToken("default", "api")), 403);
});

test("a token that another provider of the route signed with the cluster's issuer gets 401", async () => {
  const signedAs = (iss) => statusOf("/own", tokenOf(0, { iss, aud: "api", sub: SUBJECT }));
  await eventually("the other provider's own token passes", async () => (await signedAs("other")) === 200);
  assert.is(await signedAs(ISSUER), 401);
});

test("an API server's URL gives its keys once tokenSecret has the token of an account without roles", async () => {
  const token = await issueToken("orders", "api");
  assert.is(await statusOf("/remote", token), 503);
  await cluster.apply(secret("default", "reader", { token: await issueToken("default") }));
  await eventually("the token passes", async () => (await statusOf("/remote", token)) === 200);
  assert.equal(
    provider.requests.filter(({ headers }) => headers.authorization),
    [],
  );
});

test.run();
