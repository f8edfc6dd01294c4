// runner: tier ci
/** migrate-check's verdicts for values that leave the library of an Ingress's guard off. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { native, nginx, opaque, site } from "../annotations/fixtures.ts";
import { service } from "../harness/index.ts";
import { BCRYPT } from "../routes/site.ts";
import { check } from "./controller.ts";

const password = nginx({ "auth-type": "basic", "auth-secret": "users" });
const ownPassword = native({ "auth-secret": "users" });
const rateLimit = nginx({ "limit-rps": 1 });

test("a closed Ingress is blocked, and an open one is exposed only by a guard that nothing replaces", async () => {
  const objects = [
    service("web"),
    opaque("users", { auth: `ann:${BCRYPT}` }),
    site("closed", { ...password, ...rateLimit }),
    site("replaced", { ...password, ...ownPassword }),
    site("snippet", { ...nginx({ "server-snippet": "location /admin { deny all; }" }), ...ownPassword }),
    site("headers", nginx({ "configuration-snippet": 'more_set_headers "X-Frame-Options: DENY";' })),
    site("canary", nginx({ canary: true })),
    site("unlimited", { ...password, ...ownPassword, ...rateLimit }),
  ];
  const report = await check(objects, { settings: settingsOf({}) });
  assert.partialDeepStrictEqual(Object.fromEntries(report.objects.map(({ name, verdict }) => [name, verdict])), {
    closed: "blocked",
    replaced: "lost",
    unlimited: "exposed",
    snippet: "blocked",
    canary: "blocked",
  });
  assert.notEqual(report.objects.find(({ name }) => name === "headers").verdict, "blocked");
});

test.run();
