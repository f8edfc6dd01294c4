/** Reads address-lists.map, whose format is in base/route/addresses.yaml, as sets of networks. */
import { SocketAddress } from "node:net";

/** `4` or `6`, and then the bits of the prefix. A network contains another if it is a prefix of it. */
export type Network = string;

const widthOf = (network: Network): number => (network.startsWith("4") ? 32 : 128);

/** Takes the entries of one list, without its id. Equal sets of addresses give equal, shortest lists. */
export function readNetworks(entries: readonly (readonly [key: string, value: string])[]): Network[] {
  const listed = new Map<Network, boolean>();
  const branches = new Set<Network>();
  for (const [key, value] of entries) {
    const [length, digits] = key.split("-");
    if (digits === undefined) continue;
    const network = (length === "8" ? "4" : "6") + BigInt(`0x1${digits}`).toString(2).slice(1);
    listed.set(network, value === "1");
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
