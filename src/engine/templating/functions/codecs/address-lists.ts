/**
 * Reduces a list of addresses, as people publish it, to sorted networks that HAProxy's `map_ip` can load:
 *
 *     # scanners                     192.0.2.0/24
 *     198.51.100.7 ; since May   →   198.51.100.7/32
 *     192.0.2.9/24
 */
import { isIPv4 } from "node:net";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { contains, type Network, networkText, partition, readNetwork } from "./networks.ts";

const COMMENT = /^(#|;|\/\/|$)/;
/** The address, and the word after it unless a comment starts first. */
const FIRST_WORDS = /^([^\s,;#|]*)(?:(?:;|(?:[\s,|\p{Pd}]|to\s)+)([^\s,;#|]+))?/u;
/** As in `192.0.2.0 /24` and `192.0.2.1 - 9`. */
const DETACHED_END = /^\S+\s+(\/\s*|\p{Pd}\s*)\d{1,3}($|[\s;#])/u;
/** The IPv6 form of all IPv4 addresses. */
const IPV4_MAPPED: Network = { bits: 128, base: 0xffffn << 32n, prefix: 96 };

/** About 5 ms of work. */
export const LINES_PER_TURN = 2_000;

export const splitLines = (text: string): string[] => text.split(/\r\n?|\n/);

/** HAProxy also looks an IPv4 client up by its IPv6 form, so a range such as `::/8` would contain all of them. */
function separateFamilies(network: Network): Network[] {
  if (contains(IPV4_MAPPED, network)) {
    return [{ bits: 32, base: network.base - IPV4_MAPPED.base, prefix: network.prefix - IPV4_MAPPED.prefix }];
  }
  if (!contains(network, IPV4_MAPPED)) return [network];
  return partition(network, [IPV4_MAPPED]).filter((part) => !contains(IPV4_MAPPED, part));
}

/** Whether the line may be the start of a longer one, as `198.51.100.64/2` is of `198.51.100.64/26`. */
export function hasCutPrefix(line: string): boolean {
  const [, address = "", prefix] = /^\s*([^\s/]+)\/(\d+)$/.exec(line) ?? [];
  const network = readNetwork(`${address}/${prefix}`);
  return network !== undefined && network.base !== readNetwork(address)!.base;
}

export class AddressList {
  readonly #networks = new Set<string>();

  get size(): number {
    return this.#networks.size;
  }

  /** Returns false for a line that is neither a comment nor starts with one address or CIDR range. */
  addLine(line: string): boolean {
    const text = line.trim();
    if (COMMENT.test(text)) return true;
    // Most lines are this simple, and the arithmetic below takes several times as long.
    if (isIPv4(text)) {
      this.#networks.add(`${text}/32\n`);
      return true;
    }
    const [, first = "", second = ""] = FIRST_WORDS.exec(text)!;
    const network = readNetwork(first);
    // A second address is the end of a range, a mask or another entry. Skipping it would shorten the list.
    const continues = readNetwork(second) !== undefined || DETACHED_END.test(text);
    if (network === undefined || continues) return false;
    for (const part of separateFamilies(network)) this.#networks.add(`${networkText(part)}\n`);
    return true;
  }

  toString(): string {
    return [...this.#networks].sort().join("");
  }
}

export function readAddressList(text: string): { networks: string; invalidLines: number[] } {
  const list = new AddressList();
  const invalidLines = splitLines(text).flatMap((line, index) => (list.addLine(line) ? [] : [index + 1]));
  return { networks: list.toString(), invalidLines };
}

export const addressListFunctions: readonly TemplateFunction[] = [
  define({
    name: "address_list",
    signature: "func(text string) map[string]any",
    doc: "Reads a text in the [format of a client list](../guides/client-lists.md#format). `networks` has its distinct CIDR ranges, one on each line, and `invalidLines` the numbers of the lines that it could not read.",
    examples: [
      [
        '{{ address_list("192.0.2.9/24 # office\\nnone") | toJSON() }}',
        '{"invalidLines":[2],"networks":"192.0.2.0/24\\n"}',
      ],
    ],
    run: (runtime: Runtime, text: string) => {
      runtime.charge(text.length);
      return readAddressList(text);
    },
  }),
];
