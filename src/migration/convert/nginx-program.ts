/** Reads the NGINX snippets that the library has compiled into a route's steps. */
import { decodeSteps } from "./steps.ts";
import type { ConversionContext, IngressRoute } from "./types.ts";

export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  /** The directives of an `if` or a `location`. */
  readonly block: Directive[];
}

/** Each has the directives of both the annotation and the release's snippet. */
export type Programs = Readonly<Record<"server" | "location", readonly Directive[]>>;

/** An instruction is its name, the number of its arguments, and the arguments. */
function parse(words: readonly string[]): Directive[] {
  const open: Directive[][] = [[]];
  for (let i = 0; i < words.length; i += 2 + Number(words[i + 1])) {
    const directive = { name: words[i]!, args: words.slice(i + 2, i + 2 + Number(words[i + 1])), block: [] };
    if (directive.name === "end") open.pop();
    else open.at(-1)!.push(directive);
    if (directive.name === "if" || directive.name === "location") open.push(directive.block);
  }
  return open[0]!;
}

export function programsOf(route: IngressRoute, context: ConversionContext): Programs {
  const steps = decodeSteps(route, context);
  const read = (step: string): Directive[] => parse(steps.find(({ name }) => name === step)?.rest ?? []);
  return { server: read("nginx_server"), location: read("nginx_location") };
}
