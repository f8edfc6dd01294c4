import { test } from "uvu";
import * as assert from "uvu/assert";
import { findDeadPeers } from "../../../src/agent/ejection/dead-peers.ts";

const socket = ({ remote = "0200000A:0050", state = "01", retransmissions = 0, probes = 0 }): string =>
  `   7: 0100000A:9C40 ${remote} ${state} 00000000:00000000 01:00000014 0000000${retransmissions}    99        ${probes} 4711 2`;
const dead = (...sockets: Parameters<typeof socket>[0][]): string[] => [
  ...findDeadPeers(sockets.map(socket).join("\n")).keys(),
];

test("a peer is dead if no connection gets an answer, and one has waited for seconds", () => {
  assert.equal(dead({ retransmissions: 5 }, { retransmissions: 1 }, { probes: 1 }), ["10.0.0.2:80"]);
  assert.equal(dead({ remote: "000000FD000000000000000002000000:1F90", probes: 6 }), ["[fd00::2]:8080"]);
});

test("a short loss, a dropped SYN or one stuck connection among others does not make a peer dead", () => {
  assert.equal(dead({ retransmissions: 4 }, { probes: 5 }), []);
  assert.equal(dead({ state: "02", retransmissions: 6 }), []);
  assert.equal(dead({ retransmissions: 9 }, {}), []);
});

test("a dead peer has the sockets that are still connecting to it", () => {
  const table = [{ probes: 6 }, { state: "02" }, { state: "02", remote: "0300000A:0050" }].map(socket).join("\n");
  assert.equal([...findDeadPeers(table)], [["10.0.0.2:80", new Set(["0100000A:9C40"])]]);
});

test.run();
