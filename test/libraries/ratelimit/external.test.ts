// runner: tier full
// runner: needs haproxy, valkey
// runner: limit 240 s
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { createAuthority, writeIdentity } from "../../../src/adapters/pki/authority.ts";
import { missingPrograms, programPath } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { PASSWORD, startFleet } from "./fleet.ts";

const missing = missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy("3.4");
const test = needing(suite("an external store"), missing);
let fleet, host, authority;
let limiters = [];

async function restartLimiters(...flags) {
  await Promise.all(limiters.map((child) => child.kill("SIGKILL") && once(child, "exit")));
  limiters = [0, 1].map((pod) => fleet.startLimiter(pod, flags));
}

/** Waits until both sidecars log the reason, and checks that no request is admitted. */
async function expectUnavailable(reason) {
  const pattern = new RegExp(`"event":"rate_limit_degraded","reason":"[^"]*${reason}`, "g");
  await until(fleet.output, () => fleet.output().match(pattern)?.length >= 2);
  assert.equal(await fleet.count("small", 4), { 503: 4 });
}

test.before(async () => {
  fleet = await startFleet({ version: "3.4", failClosed: true });
  [host] = fleet.hosts;
  authority = await createAuthority("store", new Date());
  const tls = join(fleet.folder, "tls");
  writeIdentity(tls, await authority.issue([host], "server"), authority);
  const options = `--bind ${host} --port 16379 --tls-port 16380 --tls-auth-clients no`.split(" ");
  const files = ["--tls-cert-file", join(tls, "tls.crt"), "--tls-key-file", join(tls, "tls.key")];
  fleet.start(programPath("valkey-server"), [...options, ...files, "--requirepass", PASSWORD]);
});
test.after(() => fleet?.close());

test("the rate limiter treats a nonexistent Valkey database as unavailable, without falling back to database 0", async () => {
  await restartLimiters(`--store=redis://${host}:16379/20`);
  await expectUnavailable("DB index is out of range");
  assert.match(await fleet.cli(host, 16379, "info commandstats"), /^(?![^]*cmdstat_eval)[^]*cmdstat_select/);
});

test("the rate limiter rejects a Valkey TLS certificate from a private CA by default", async () => {
  await restartLimiters(`--store=rediss://${host}:16380`);
  await expectUnavailable("unable to verify");
});

test("the rate limiter reports a missing --store-ca-file, and connects without a restart once the file exists", async () => {
  const file = join(fleet.folder, "ca.crt");
  await restartLimiters(`--store=rediss://${host}:16380/2`, `--store-ca-file=${file}`);
  await expectUnavailable("ENOENT");
  writeFileSync(file, authority.certificate);
  await fleet.untilShared();
  assert.equal((await fleet.cli(host, 16379, "info keyspace")).match(/^db\d+/gm), ["db2"]);
});

test.run();
