/** The sidecar's memory is bounded, and it counts what it loses. */
import { execFileSync } from "node:child_process";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseRecord } from "../../../../src/sidecars/telemetry/record.ts";
import { RouteMetrics } from "../../../../src/sidecars/telemetry/route-metrics.ts";
import { startSidecar } from "../../../libraries/telemetry/sidecar.ts";
import { until } from "../../../support/poll.ts";

const PORT = 15_560;
const datagram = (name, { reason = "-", status = 200 } = {}) =>
  `<134>1 2026-01-01T00:00:00Z - haproxy 7 - haptic1 ingress/ns/${name}/0 ns_web_80 ${reason} ${status} 7 80 90 - {}`;
const lines = (metrics, pattern) => [...metrics.format()].join("").match(pattern) ?? [];

test("routes over the metrics cardinality limit are counted in one 'overflow' series until idle routes expire", () => {
  const metrics = new RouteMetrics(2);
  for (const name of ["a", "b", "c", "d", "a"]) metrics.observe(parseRecord(datagram(name)));
  const counts = () =>
    lines(metrics, /.*"2xx".*/g).map((line) => line.replace(/.*kind="(\w+).*name="(\w*)".* /, "$1/$2 "));
  assert.equal(counts(), ["ingress/a 2", "ingress/b 1", "overflow/ 2"]);
  for (let sweep = 0; sweep < 3; sweep++) metrics.sweep(new Set());
  metrics.observe(parseRecord(datagram("c")));
  assert.equal(counts(), ["overflow/ 2", "ingress/c 1"]);
});

test("route metrics keep at most 32 values of the 'reason' label for rejected requests, and count the rest as reason 'other'", () => {
  const metrics = new RouteMetrics(2);
  metrics.observe(parseRecord(datagram("a", { reason: "redirect", status: 302 })));
  metrics.observe(parseRecord(datagram("a", { status: 101 })));
  for (let i = 0; i < 40; i++) metrics.observe(parseRecord(datagram("a", { reason: `r${i}`, status: 500 })));
  assert.is(lines(metrics, /reason=/g).length, 33);
  assert.equal(lines(metrics, /reason="(other|redirect)".*/g), ['reason="other"} 8']);
  assert.match(lines(metrics, /.*duration_seconds_count.*/g)[0], / 41$/);
});

test("a new route counter reads 0 in each Prometheus server's first scrape, and has its real value from the second scrape on", () => {
  const metrics = new RouteMetrics(2);
  const scrape = (id, isPrometheus = true) =>
    [...metrics.format({ id, isPrometheus })]
      .join("")
      .match(/(?<=("4xx"|"denied"|duration_seconds_count.*)\} )\d+/g)
      .join(" ");
  const observe = (reason) => metrics.observe(parseRecord(datagram("a", { reason, status: 403 })));
  observe("-");
  assert.equal([scrape("curl", false), scrape("a"), scrape("b"), scrape("a")], ["1 1", "0 0", "0 0", "1 1"]);
  assert.is(scrape("restarted a"), "1 1");
  observe("denied");
  assert.equal([scrape("a"), scrape("a"), scrape("b"), scrape("b")], ["2 0 2", "2 1 2", "2 0 2", "2 1 2"]);
});

test("a long-existing route counter shows its real value, not 0, in the first scrape by a new Prometheus server", () => {
  const metrics = new RouteMetrics(2);
  metrics.observe(parseRecord(datagram("a")));
  for (let sweep = 0; sweep < 2; sweep++) metrics.sweep(new Set(["ingress/ns/a"]));
  assert.match([...metrics.format({ id: "late", isPrometheus: true })].join(""), 'code="2xx"} 1');
});

test("a flooded telemetry sidecar counts every log record, either as a request or as dropped", async () => {
  const sidecar = await startSidecar(PORT);
  // The sidecar cannot read while this process waits. 20 MB exceed its buffer.
  const flood = `
    const socket = require("node:dgram").createSocket("udp4");
    const send = (text) => new Promise((done) => socket.send(text, ${PORT}, "127.0.0.1", done));
    send("no record").then(async () => {
      for (let i = 0; i < 400; i++) await send(process.argv[1].padEnd(50000));
      socket.close();
    });`;
  try {
    execFileSync(process.execPath, ["-e", flood, datagram("a")]);
    const lost = await sidecar.sum('reason="buffer_full"');
    assert.ok(lost > 0);
    await until(
      "the rest is counted",
      async () => (await sidecar.sum("requests_total")) + (await sidecar.sum("buffer_full")) === 400,
    );
    assert.is(await sidecar.sum('reason="malformed"'), 1);
  } finally {
    await sidecar.close();
  }
});

test.run();
