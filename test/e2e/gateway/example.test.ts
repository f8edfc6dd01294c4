// runner: tier full
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { request } from "undici";
import { filter, problems, rule } from "../../libraries/gateway/objects.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { GATEWAY_PORT, httpRoute, withExample } from "./example.ts";

const test = needing(base, missingHaproxy("3.4"));

test("the Gateway API example serves its HTTPRoute, updates without a reload and denies invalid routes", () =>
  withExample(async ({ api, client }, address) => {
    const expectHeader = (path: string, headers: Record<string, string>, name: string, value: string) =>
      until(
        `${name}: ${value}`,
        async () => {
          const response = await request(`http://${address}:${GATEWAY_PORT}${path}`, { headers, reset: true }).catch(
            () => undefined,
          );
          await response?.body.dump();
          return response?.headers[name] === value && response.statusCode < 400;
        },
        40_000,
      );
    const worker = async () =>
      /pid = <\/b> *(\d+)/.exec(await (await request(`http://${address}:8404/stats`, { reset: true })).body.text())![1];
    const status = (kind: string, name: string) =>
      api.objects.get({ apiVersion: "gateway.networking.k8s.io/v1", kind, name }).status;

    await expectHeader("/", { host: "shop.localhost", "x-canary": "always" }, "x-release", "canary");
    await expectHeader("/basket/1", { host: "shop.localhost" }, "location", "http://shop.localhost:8000/cart/1");
    await until("status is written", () => Boolean(status("HTTPRoute", "shop") && status("Gateway", "edge")), 40_000);
    assert.is(problems(status("HTTPRoute", "shop").parents[0]), "");
    assert.equal(status("Gateway", "edge").addresses, [{ type: "IPAddress", value: address }]);

    const before = await worker();
    for (const [value, match] of [
      ["one", "/"],
      ["two; %[src]", "/"],
      ["three", { method: "GET" }],
      ["four", { method: "GET" }],
      ["five", "/"],
    ]) {
      const filters = [filter("ResponseHeaderModifier", { set: [{ name: "x-step", value }] })];
      api.objects.apply(
        httpRoute("live", rule(match, "stable", { filters, timeouts: { request: `${value.length}s` } }), "*.live.test"),
      );
      await expectHeader("/", { host: "a.b.live.test" }, "x-step", value);
    }
    assert.is(await worker(), before);

    const target = { apiVersion: "gateway.networking.k8s.io/v1", resource: "httproutes", namespace: "default" };
    const invalid = httpRoute("invalid", rule({ path: { type: "RegularExpression", value: "/(" } }, "stable"));
    assert.match(
      await client.create(target, invalid).then(() => "admitted", String),
      "spec.rules[0]: invalid regular expression",
    );
    assert.ok(await client.create(target, httpRoute("early", rule("/", "not-yet-created"))));

    const apiVersion = "haproxy-haptic.org/v1alpha1";
    const kind = "HAProxyRoutePolicy";
    const createPolicy = (spec: object) =>
      client.create(
        { apiVersion, resource: "haproxyroutepolicies", namespace: "default" },
        { apiVersion, kind, metadata: { name: "edge", namespace: "default" }, spec },
      );
    const targetRefs = [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "edge" }];
    assert.match(
      await createPolicy({ targetRefs, sourceAddress: { allow: ["10.0.0.0/33"] } }).then(() => "admitted", String),
      "spec.sourceAddress.allow[0] is invalid",
    );
    await createPolicy({ targetRefs, request: { allowedMethods: ["POST"] } });
    const ancestor = () => api.objects.get({ apiVersion, kind, name: "edge" }).status?.ancestors?.[0];
    await until("the policy is enforced", () => Boolean(ancestor()) && problems(ancestor()) === "", 40_000);
    const denied = await request(`http://${address}:${GATEWAY_PORT}/`, {
      headers: { host: "shop.localhost" },
      reset: true,
    });
    await denied.body.dump();
    assert.is(denied.statusCode, 405);
  }));

test.run();
