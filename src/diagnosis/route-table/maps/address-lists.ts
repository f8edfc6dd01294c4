/** Reads address-lists.map, whose format is in base/route/addresses.yaml, as sets of networks. */
import { isIPv4, SocketAddress } from "node:net";
import { getOrInsert } from "../../../engine/plan/index.ts";

/** `4` or `6`, and then the bits of the prefix. A network contains another if it is a prefix of it. */
export type Network = string;

const widthOf = (network: Network): number => (network.startsWith("4") ? 32 : 128);

export interface AddressList {
  readonly networks: readonly Network[];
  /** These are not listed, even if `networks` contains them. */
  readonly exceptions: readonly Network[];
}

/** The lists of address-lists.map, by their ids. */
export function readAddressLists(entries: Iterable<readonly [key: string, value: string]>): Map<string, AddressList> {
  const lists = new Map<string, { networks: Network[]; exceptions: Network[] }>();
  for (const [key, value] of entries) {
    const [, id = "", length, digits] = /^([^.]*\.)(?:(\d+)-(.*))?/.exec(key) ?? [];
    const { networks, exceptions } = getOrInsert(lists, id, () => ({ networks: [], exceptions: [] }));
    if (digits === undefined) continue;
    const network = (length === "8" ? "4" : "6") + BigInt(`0x1${digits}`).toString(2).slice(1);
    (value === "1" ? networks : exceptions).push(network);
  }
  return lists;
}

/** The listed addresses. Equal sets of addresses give equal, shortest results. */
export function mergeNetworks({ networks, exceptions }: AddressList): Network[] {
  const listed = new Map<Network, boolean>();
  for (const network of networks) listed.set(network, true);
  for (const network of exceptions) listed.set(network, false);
  const branches = new Set<Network>();
  for (const network of listed.keys()) {
    for (let end = 1; end < network.length; end++) branches.add(network.slice(0, end));
  }
  const collect = (network: Network, inherited: boolean): Network[] => {
    const isListed = listed.get(network) ?? inherited;
    if (!branches.has(network)) return isListed ? [network] : [];
    const parts = [...collect(`${network}0`, isListed), ...collect(`${network}1`, isListed)];
    return parts[0] === `${network}0` && parts[1] === `${network}1` ? [network] : parts;
  };
  return [...collect("4", false), ...collect("6", false)];
}

export function containsAll(outer: readonly Network[], inner: readonly Network[]): boolean {
  const known = new Set(outer);
  return inner.every((network) => network.split("").some((_, end) => known.has(network.slice(0, end + 1))));
}

/** The first address, or with "1" the last. */
export function addressIn(network: Network, fill: "0" | "1" = "0"): string {
  const bits = network.slice(1).padEnd(widthOf(network), fill);
  const groups = bits.match(bits.length === 32 ? /.{8}/g : /.{16}/g)!.map((group) => Number.parseInt(group, 2));
  if (bits.length === 32) return groups.join(".");
  return new SocketAddress({ address: groups.map((group) => group.toString(16)).join(":"), family: "ipv6" }).address;
}

export const toCidr = (network: Network): string => `${addressIn(network)}/${network.length - 1}`;

function listIpv6Groups(address: string): number[] {
  // The URL parser writes an embedded IPv4 address as groups.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const [head = [], tail = []] = halves.map((half) => half.match(/\w+/g)?.map((each) => Number.parseInt(each, 16)));
  return [...head, ...Array<number>(8 - head.length - tail.length).fill(0), ...tail];
}

/** Takes a valid address or CIDR range. */
export function fromCidr(cidr: string): Network {
  const [address = "", length] = cidr.replace(/^::ffff:(?=\d+\.[\d.]+$)/i, "").split("/");
  const isVersion4 = isIPv4(address);
  const groups = isVersion4 ? address.split(".").map(Number) : listIpv6Groups(address);
  const bits = groups.map((group) => group.toString(2).padStart(isVersion4 ? 8 : 16, "0")).join("");
  return (isVersion4 ? "4" : "6") + bits.slice(0, Number(length ?? bits.length));
}

const MAPPED_IPV4 = fromCidr("::ffff:0:0/96");

/** The networks that a pattern of HAProxy's own ACLs and maps matches. They also try an IPv4 client in its IPv6 form. */
export function fromPattern(cidr: string): Network[] {
  const network = fromCidr(cidr);
  if (MAPPED_IPV4.startsWith(network)) return [network, "4"];
  return [network.startsWith(MAPPED_IPV4) ? `4${network.slice(MAPPED_IPV4.length)}` : network];
}
