/** A DNS server on loopback whose answers a test changes. */
import { createSocket } from "node:dgram";
import { once } from "node:events";

const A = 1;
const AAAA = 28;
const NXDOMAIN = 3;
/** Response codes. "empty" is a name that exists without addresses. */
const FAILURES = { empty: 0, SERVFAIL: 2, NXDOMAIN, REFUSED: 5 };

const bytesOf = (record: string) =>
  record.includes(".") ? Buffer.from(record.split(".").map(Number)) : Buffer.from(record, "hex");

/**
 * `records` maps names to IPv4 addresses, or to IPv6 addresses as 32 hexadecimal digits. Other names do not exist.
 * `failures` overrides a name's records, `queries` counts the queries for it, and `delayMs` delays each answer.
 */
export async function startDnsServer(records: Record<string, string | string[]>) {
  const failures: Record<string, keyof typeof FAILURES | "timeout" | undefined> = {};
  const queries: Record<string, number> = {};
  const server = { address: "", records, failures, queries, silent: false, delayMs: 0 };
  const socket = createSocket("udp4", (query, peer) => {
    const labels: string[] = [];
    let at = 12;
    for (; query[at]! > 0; at += query[at]! + 1) labels.push(query.toString("latin1", at + 1, at + 1 + query[at]!));
    const name = labels.join(".");
    server.queries[name] = (server.queries[name] ?? 0) + 1;
    const failure = failures[name] ?? (server.records[name] === undefined ? "NXDOMAIN" : undefined);
    if (server.silent || failure === "timeout") return;
    const type = query.readUInt16BE(at + 1);
    const answers = (failure ? [] : [server.records[name]!].flat())
      .map(bytesOf)
      .filter(({ length }) => type === (length === 4 ? A : AAAA))
      .map((data) => Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 0, 60, 0, data.length, ...data]));
    const header = Buffer.from([0x81, 0x80 | (failure ? FAILURES[failure] : 0), 0, 1, 0, answers.length, 0, 0, 0, 0]);
    const response = [query.subarray(0, 2), header, query.subarray(12, at + 5), ...answers];
    setTimeout(() => socket.send(response, peer.port, peer.address), server.delayMs);
  });
  await once(socket.bind(0, "127.0.0.1").unref(), "listening");
  server.address = `127.0.0.1:${socket.address().port}`;
  return server;
}
