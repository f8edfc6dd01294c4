/** A limit on concurrent requests counts the clients that `src-ip-header` names, not the proxy that they share. */
import * as assert from "uvu/assert";
import { podPort } from "../gateway/objects.ts";
import { features, isReported, placementsOf } from "./features.ts";
import { featureSuite, gatewayName, sitesOf, titleOf } from "./routes.ts";

const rowOf = (name) => features.find((row) => row.name === name);
const limit = rowOf("concurrent requests");
const key = "$host/$remote_addr";
const limitByKey = {
  ...limit,
  name: "concurrent requests by a key with the address",
  annotations: { ...limit.annotations, "rate-limit-key": key },
};
const sites = sitesOf(
  ["Ingress", "HTTPRoute"].flatMap((kind) => {
    const placementsWith = (row) => placementsOf([row, rowOf("client address from a header")], kind);
    return [
      ...placementsWith(limit).filter(({ placed }) => !isReported(placed)),
      ...placementsWith(limitByKey).filter(({ placed }) => placed.every(({ form }) => form === "annotation")),
    ];
  }),
);

featureSuite("concurrent requests behind a proxy", sites, (test) => {
  for (const site of sites) {
    test(`${titleOf(site)} rejects only the busy client`, async (context) => {
      const port = site.kind === "Ingress" ? undefined : podPort(context.rendered, 80, gatewayName(site));
      const sendAs = (address, { headers } = {}) =>
        context.proxy.request({ host: site.host, port, headers: { ...headers, "x-real-client": address } });
      const release = await limit.rejects[0].prepare((change) => sendAs("192.0.2.1", change), site.name);
      const busy = await sendAs("192.0.2.1");
      const other = await sendAs("192.0.2.2");
      const held = await release();
      assert.equal([held.status, busy.status, other.status], [200, 429, 200]);
    });
  }
});
