/** A DNS server on loopback whose answers a test changes. */
import { createSocket } from "node:dgram";
import { once } from "node:events";

const A = 1;
const AAAA = 28;
const NXDOMAIN = 3;

const bytesOf = (record: string) =>
  record.includes(".") ? Buffer.from(record.split(".").map(Number)) : Buffer.from(record, "hex");

/** `records` maps names to IPv4 addresses, or to IPv6 addresses as 32 hexadecimal digits. Other names do not exist. */
export async function startDnsServer(records: Record<string, string | string[]>) {
  const server = { address: "", records, silent: false };
  const socket = createSocket("udp4", (query, peer) => {
    if (server.silent) return;
    const labels: string[] = [];
    let at = 12;
    for (; query[at]! > 0; at += query[at]! + 1) labels.push(query.toString("latin1", at + 1, at + 1 + query[at]!));
    const record = server.records[labels.join(".")];
    const type = query.readUInt16BE(at + 1);
    const all = [record ?? []].flat().map(bytesOf);
    const data = all.find(({ length }) => type === (length === 4 ? A : AAAA));
    const answers = data === undefined ? 0 : 1;
    const header = Buffer.from([0x81, 0x80 | (record === undefined ? NXDOMAIN : 0), 0, 1, 0, answers, 0, 0, 0, 0]);
    const answer =
      data === undefined ? [] : [Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 0, 60, 0, data.length]), data];
    socket.send([query.subarray(0, 2), header, query.subarray(12, at + 5), ...answer], peer.port, peer.address);
  });
  await once(socket.bind(0, "127.0.0.1").unref(), "listening");
  server.address = `127.0.0.1:${socket.address().port}`;
  return server;
}
