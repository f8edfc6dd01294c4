// runner: tier full
import { test } from "uvu";
import * as assert from "uvu/assert";
import { compare, versionOf } from "../../comparison/versions.ts";
import { ingressRoute, middleware } from "../objects.ts";
import { site, startPods, when } from "./fixtures.ts";

test("the request diff does not doubt an unchanged route to Traefik's dashboard", async () => {
  const api = { kind: "TraefikService", name: "api@internal" };
  const unchanged = [
    await startPods("web"),
    site("shop"),
    middleware("office", { ipAllowList: { sourceRange: ["10.0.0.0/8"] } }),
    ingressRoute("dashboard", [when("Host('dashboard.test')", api, { middlewares: [{ name: "office" }] })]),
  ];
  const version = (prefix) =>
    versionOf([unchanged, middleware("prefix", { addPrefix: { prefix } })], { libraries: ["traefik"] });
  const { unverified, protection } = await compare(await version("/a"), await version("/b"));
  assert.is(protection, "kept");
  assert.equal(
    unverified.map(({ subject, isAffected }) => [subject, isAffected]),
    [["IngressRoute default/dashboard", false]],
  );
});

test.run();
