// runner: tier full
// runner: needs haproxy, postgres
import { test as last } from "uvu";
import * as assert from "uvu/assert";
import { psql, startPostgres } from "../../parts/postgres.ts";
import { missingPrograms } from "../../parts/programs.ts";
import { untilEqual } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { issue, secret, trafficSuite, workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { gateway, podPort, withGatewayClass } from "./objects.ts";
import { ALPN, STARTTLS, streamRoute, tlsListener } from "./stream-objects.ts";

const missing = missingPrograms("postgres");
const identity = await issue(["*.db.test"]);
const servers = missing ? [] : await Promise.all(["orders", "users"].map((name) => startPostgres(name, identity)));

const starttls = { [STARTTLS]: "postgresql" };
const objects = [
  ...servers.map((server) => workload(server)),
  ["wild", "default-certificate"].map((name) => secret(name, identity)),
  gateway("edge", [
    ...["orders", "users"].flatMap((name) => [
      tlsListener(name, "Passthrough", starttls),
      tlsListener(`plain-${name}`, "Terminate", { ...starttls, [ALPN]: "postgresql" }),
    ]),
    tlsListener("bare", "Terminate"),
  ]),
  ["orders", "users"].flatMap((name) => [streamRoute(name, name), streamRoute(`plain-${name}`, name)]),
  streamRoute("bare", "users"),
];

const IDENTIFY = "select current_setting('cluster_name'), ssl from pg_stat_ssl where pid = pg_backend_pid()";

function query({ proxy, rendered }, name: string, negotiation = "postgres", sql = IDENTIFY): Promise<string> {
  const server = `host=${name}.db.test hostaddr=${proxy.address} port=${podPort(rendered, 5432)}`;
  return psql(`${server} sslmode=require sslnegotiation=${negotiation}`, sql);
}

trafficSuite(
  "PostgreSQL",
  (version) =>
    withGatewayClass({ version, extraContext: { timeouts: { client: "2s", server: "2s" } } }).put(...objects),
  (base) => {
    const test = needing(base, missing);

    for (const negotiation of ["postgres", "direct"]) {
      test(`psql reaches two servers by name on one port with sslnegotiation=${negotiation}`, async (site) => {
        const names = ["orders", "users", "plain-orders", "plain-users"];
        const rows = await Promise.all(names.map((name) => query(site, name, negotiation)));
        assert.equal(rows, ["orders|t", "users|t", "orders|f", "users|f"]);
      });
    }

    test("a query and a result of 4 MB arrive unchanged", async (site) => {
      const value = "0123456789".repeat(400_000);
      for (const name of ["orders", "plain-users"]) {
        assert.ok((await query(site, name, "postgres", `select '${value}'`)) === value, name);
      }
    });

    test("a session may be silent for longer than the client and server timeouts", async (site) => {
      const rows = ["orders", "plain-users"].map((name) => query(site, name, "postgres", "select 1 from pg_sleep(3)"));
      assert.equal(await Promise.all(rows), ["1", "1"]);
    });

    test("psql cannot use a listener without options, or an unknown name", async (site) => {
      assert.match(await query(site, "bare", "direct"), "without ALPN");
      for (const name of ["bare", "unknown"]) assert.match(await query(site, name), /failed: SSL/);
    });
  },
);

podSuite("PostgreSQL during changes", { missing }, (test) => {
  test("a running pod follows the options as they are added and removed", async (pod) => {
    const deploy = async (options?: object) => {
      const listeners = [tlsListener("orders", "Passthrough", options), tlsListener("bare", "Terminate", options)];
      await pod.deploy(...objects, gateway("edge", listeners));
      const site = { proxy: pod, rendered: await pod.libraries.render() };
      return async () => {
        const rows = await Promise.all([query(site, "orders"), query(site, "bare", "direct")]);
        return rows.map((row) => (row.startsWith("psql: error") ? "error" : row)).join(" ");
      };
    };
    await untilEqual(await deploy(), "error error");
    await untilEqual(await deploy({ [ALPN]: "postgresql" }), "error users|f");
    await untilEqual(await deploy(starttls), "orders|t error");
    await untilEqual(await deploy(), "error error");
  });
});

last.after(() => Promise.all(servers.map((server) => server.close())));
last.run();
