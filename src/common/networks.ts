/** Ranges of IP addresses. */
import { BlockList, isIP } from "node:net";

/** Tests whether an address is in the range. */
export type Network = (address: string) => boolean;

const familyOf = (address: string): "ipv4" | "ipv6" => (isIP(address) === 6 ? "ipv6" : "ipv4");

/** Takes an address or a CIDR range. An IPv4 range also contains the IPv4-mapped forms of its addresses. */
export function parseNetwork(text: string): Network | undefined {
  const [, first = "", prefix] = /^([^/%]+)(?:\/(\d+))?$/.exec(text) ?? [];
  const bits = isIP(first) === 6 ? 128 : 32;
  if (isIP(first) === 0 || Number(prefix ?? bits) > bits) return undefined;
  const range = new BlockList();
  range.addSubnet(first, Number(prefix ?? bits), familyOf(first));
  return (address) => range.check(address, familyOf(address));
}
