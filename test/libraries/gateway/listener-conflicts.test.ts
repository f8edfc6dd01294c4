// runner: tier ci
/** Each ListenerSet resolves its conflicts by itself. The result must be that of taking all listeners in order. */
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { issue, secret } from "../harness/index.ts";
import { certificates, gateway, listener, resource, statusOf, withGatewayClass } from "./objects.ts";

const anyListener = fc.record({
  protocol: fc.constantFrom("HTTP", "HTTPS", "HTTPS"),
  port: fc.constantFrom(443, 443, 443, 8443),
  hostname: fc.constantFrom("", "*.a.test", "x.a.test", "b.test"),
  hasCertificate: fc.boolean(),
});
/** The owner with the number 0 is the Gateway. A ListenerSet without listeners is deleted. */
const anyEdit = fc.tuple(fc.nat(4), fc.array(anyListener, { maxLength: 3 }));

const isUsable = ({ protocol, hasCertificate }) => protocol === "HTTP" || hasCertificate;
const clash = (a, b) => a !== b && a.port === b.port && (a.protocol !== b.protocol || a.hostname === b.hostname);
const covers = (wide, { hostname }) =>
  wide.hostname !== hostname && (wide.hostname === "" || (wide.hostname === "*.a.test" && hostname === "x.a.test"));

function expectedStates(owners) {
  const served = [];
  const claims = [];
  const conflicted = [];
  for (const listeners of owners) {
    const isClaimed = (one) => claims.some(({ port, hostname }) => port === one.port && hostname === one.hostname);
    const free = listeners.filter(
      (one) => isUsable(one) && !isClaimed(one) && !served.some((each) => clash(one, each)),
    );
    served.push(...free.filter((one) => !free.some((peer) => clash(one, peer))));
    conflicted.push(...listeners.filter((one) => isUsable(one) && !served.includes(one)));
    claims.push(...listeners.filter((one) => !isUsable(one) && !served.some((each) => clash(one, each))));
  }
  const overlaps = (one) =>
    one.protocol === "HTTPS" &&
    served.some((each) => each.port === one.port && (covers(each, one) || covers(one, each)));
  const stateOf = (one) => {
    if (served.includes(one)) return overlaps(one) ? "OverlappingTLSConfig" : "Programmed";
    return conflicted.includes(one) ? "Conflicted" : "invalid";
  };
  return owners.map((listeners) => listeners.map(stateOf));
}

const reportedState = ({ conditions }) =>
  ["Conflicted", "OverlappingTLSConfig", "Programmed"].find((wanted) =>
    conditions.some(({ type, status }) => type === wanted && status === "True"),
  ) ?? "invalid";

const toSpec = ({ protocol, port, hostname, hasCertificate }, i) =>
  listener(`l${i}`, protocol, port, {
    ...(hostname && { hostname }),
    ...(protocol === "HTTPS" && { tls: certificates(hasCertificate ? "certificate" : "absent") }),
  });

test("listeners of a Gateway and its ListenerSets conflict and overlap as if resolved in order", async () => {
  const objects = [
    gateway("edge", [], { allowedListeners: { namespaces: { from: "All" } } }),
    // The names sort against the age.
    ...["d", "c", "b", "a"].map((name) => resource("ListenerSet", name, { parentRef: { name: "edge" } })),
  ];
  const live = withGatewayClass().put(secret("certificate", await issue(["*.a.test"])), objects[0]);
  const owners = objects.map(() => []);
  for (const [index, listeners] of await fc.sample(anyEdit, { numRuns: isFullTier ? 1500 : 80, seed: testSeed(5) })) {
    const object = objects[index];
    owners[index] = listeners;
    if (index > 0 && listeners.length === 0) live.remove(object);
    else live.put({ ...object, spec: { ...object.spec, listeners: listeners.map(toSpec) } });
    const rendered = await live.render();
    const states = objects.map(
      ({ kind, metadata }) => statusOf(rendered, kind, metadata.name)?.listeners.map(reportedState) ?? [],
    );
    assert.equal(states, expectedStates(owners), JSON.stringify(owners));
  }
});

test.run();
