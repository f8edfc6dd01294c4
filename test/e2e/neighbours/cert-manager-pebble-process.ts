/**
 * Runs Pebble and its DNS server in the node's network namespace, until standard input ends. The only output is a line
 * of JSON with their addresses. Each input line is a JSON object of DNS records to add.
 */
import { createInterface } from "node:readline";
import { startDnsServer } from "../../libraries/backends/dns-server.ts";
import { issue } from "../../libraries/harness/objects.ts";
import { startPebble } from "../../parts/pebble.ts";

const listenAddress = "127.0.0.1:14000";
const managementListenAddress = "127.0.0.1:15000";
const identity = await issue(["127.0.0.1"]);
const dns = await startDnsServer({});
const stop = await startPebble({
  listenAddress,
  managementListenAddress,
  identity,
  resolver: dns.address,
  httpPort: 80,
});
console.log(
  JSON.stringify({
    directory: `https://${listenAddress}/dir`,
    rootUrl: `https://${managementListenAddress}/roots/0`,
    apiCa: identity.ca,
    nameserver: dns.address,
  }),
);
for await (const line of createInterface({ input: process.stdin })) Object.assign(dns.records, JSON.parse(line));
await stop();
