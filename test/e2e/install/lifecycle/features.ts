/** Checks that each feature of values.yaml works, through the routes of routes.yaml. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { eventually } from "../../../support/poll.ts";
import { scaled } from "../../../support/time-factor.ts";

/** Polls slowly, because each attempt starts programs in the node. */
export const settles = (what, attempt, seconds = 120) =>
  eventually(what, async () => (await attempt()) ?? true, seconds * 1_000, 3_000);

export class Features {
  #release;

  constructor(release) {
    this.#release = release;
  }

  /** The head of the response. */
  request = async (url, address, ...flags) => {
    const target = ["--connect-to", `::${address ?? `${await this.#release.address()}:80`}`];
    return this.#release.node.exec([
      "curl",
      "-s",
      `-m${scaled(10)}`,
      "-D-",
      "-o/dev/null",
      ...target,
      ...flags,
      `http://${url}`,
    ]);
  };

  status = async (...args) => Number((await this.request(...args)).split(" ")[1]);

  /** The address of each Gateway, and the host of its route. */
  gateways = async () => {
    const { items } = JSON.parse(await this.#release.node.kubectl("get", "gateways", "-A", "--output=json"));
    return items.map(({ metadata, status }) => ({ host: `${metadata.name}.test`, address: status.addresses[0].value }));
  };

  #podAddresses = async () =>
    Promise.all(
      (await this.#release.podsOf("loadbalancer")).map((pod) => this.#release.get(`pod/${pod}`, "{.status.podIP}")),
    );

  /** The statuses of four requests by one client, which alternate between the pods. */
  spendBudget = async (client) => {
    const pods = await this.#podAddresses();
    const statuses = [];
    for (const turn of [0, 1, 0, 1]) {
      statuses.push(await this.status("scarce.test", `${pods[turn]}:8080`, "-H", `X-Client: ${client}`));
    }
    return statuses;
  };

  #valkey = (pod, container, command) =>
    this.#release.kubectl("exec", pod, "-c", container, "--", "sh", "-c", `REDISCLI_AUTH=$PASSWORD ${command}`);

  checks = {
    ingress: async () => assert.equal(await this.status("web.example.com"), 200),

    gateway: async () => {
      for (const { host, address } of await this.gateways()) {
        assert.equal(await this.status(host, `${address}:80`), 200);
        assert.equal(await this.status(host, `${address}:80`, "-XDELETE"), host === "edge.test" ? 405 : 200);
      }
    },

    cache: async () => {
      const url = `cached.test/${randomUUID()}`;
      const [first, second] = await this.#podAddresses();
      assert.match(await this.request(url, `${first}:8080`), /^x-cache: MISS/im);
      assert.match(await this.request(url, `${second}:8080`), /^x-cache: HIT/im);
    },

    rateLimit: async () => {
      assert.deepEqual(await this.spendBudget(randomUUID()), [200, 200, 200, 429]);
      const pods = await this.#release.podsOf("rate-limit-store");
      assert.equal(pods.length, 3);
      const primaries = new Set();
      for (const pod of pods) {
        const sentinel = "valkey-cli -p 26379 sentinel";
        assert.match(await this.#valkey(pod, "sentinel", `${sentinel} ckquorum haptic`), /^OK 3 usable/);
        primaries.add(await this.#valkey(pod, "sentinel", `${sentinel} get-master-addr-by-name haptic`));
      }
      assert.equal(primaries.size, 1, [...primaries].join());
      const primary = [...primaries][0].split(".")[0];
      assert.match(await this.#valkey(primary, "server", "valkey-cli info replication"), /connected_slaves:2/);
    },

    waf: async () =>
      assert.deepEqual(
        [await this.status("inspected.test"), await this.status("inspected.test/?forbidden=1")],
        [200, 403],
      ),

    telemetry: async () => {
      for (const address of await this.#podAddresses()) {
        await this.request("web.example.com", `${address}:8080`);
        const metrics = await this.#release.node.exec(["curl", "-sf", `http://${address}:5559/metrics`]);
        assert.ok(/^haptic_route_requests_total.*route_name="web"/m.test(metrics), `${address} counts requests`);
      }
    },

    signIn: async () =>
      assert.match(
        await this.request("intranet.test", undefined, "-H", "Accept: text/html"),
        /^location: http:\/\/provider\.default\.svc\/authorize/im,
      ),
  };

  /** Waits until each of these features works, and reports all that do not. */
  async assertWorking(names) {
    const failures = [];
    for (const name of names) {
      await settles(`${name} works`, this.checks[name]).catch((error) => failures.push(error.message));
    }
    assert.deepEqual(failures, []);
  }
}
