/** The requests of a comparison share connections, but each gets the answer that a new connection would. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { Proxy } from "../../../src/toolkit/comparison/traffic/proxy.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { endpointSlice, ingress, issue, Libraries, secret, service } from "../harness/index.ts";

const test = needing(base, missingHaproxy("3.4"));
const RULES = `
tcp-request session reject if { src 192.0.2.9 }
http-request reject if { path /first-only } !{ http_first_req }
http-request reject if { path /never }
http-after-response set-header connection close if { status 404 }
http-after-response set-header x-connection "port %[src_port]"
`;
let proxy;

test.before(async () => {
  const libraries = new Libraries({ snippets: { "frontend-extra-100-test": RULES } });
  libraries.put(service("web"), endpointSlice("web", { endpoints: [{ addresses: ["10.0.0.1"] }] }));
  for (const name of ["a", "b"]) {
    const host = `${name}.test`;
    const tls = [{ hosts: [host], secretName: name }];
    libraries.put(secret(name, await issue([host])), ingress(name, { [`${host}/`]: "web" }, { tls }));
  }
  const options = { binary: testHaproxy("3.4"), runLua: false, guards: "stubbed" };
  proxy = await Proxy.start((await libraries.render()).result, libraries.extraContext, options);
});
test.after(() => proxy.close());

async function send(changes = {}) {
  const probe = { scheme: "https", host: "a.test", method: "GET", target: "/", headers: {}, client: "192.0.2.1" };
  const { outcome, log } = await proxy.observe({ ...probe, variant: "", ...changes });
  return { ...outcome, connection: outcome["response header x-connection"], path: log.path };
}

test("a client's requests for one host share a connection, and each has its own log record", async () => {
  const first = await send({ target: "/1" });
  const second = await send({ target: "/2" });
  assert.equal([first.path, second.path, second.certificate], ["/1", "/2", "a.test"]);
  assert.match(first.connection, /^port \d+$/);
  assert.is(second.connection, first.connection);
});

test("another server name or client gets a connection of its own", async () => {
  await send();
  assert.is((await send({ host: "b.test" })).certificate, "b.test");
  assert.is((await send({ host: "b.test", client: "192.0.2.9" })).status, "no response");
});

test("a request that fails only on a used connection is repeated on a new one", async () => {
  await send();
  assert.is((await send({ target: "/first-only" })).status, "200");
  assert.is((await send({ target: "/never" })).status, "no response");
});

test("that HAProxy closes a connection is no part of the outcome", async () => {
  const unknown = { scheme: "http", host: "unknown.test" };
  const first = await send(unknown);
  const second = await send(unknown);
  assert.equal([second.status, second["response header connection"]], ["404", undefined]);
  assert.is.not(second.connection, first.connection);
});

base.run();
