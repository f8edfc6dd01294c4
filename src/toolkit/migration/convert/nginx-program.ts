/** Reads the NGINX snippets that the library has compiled into a route's steps. */
import { type Directive, parseProgram } from "../../../common/nginx-program.ts";
import { decodeSteps } from "./steps.ts";
import type { ConversionContext, IngressRoute } from "./types.ts";

/** Each has the directives of both the annotation and the release's snippet. */
export type Programs = Readonly<Record<"server" | "location", readonly Directive[]>>;

export function programsOf(route: IngressRoute, context: ConversionContext): Programs {
  const steps = decodeSteps(route, context);
  const read = (step: string): Directive[] => parseProgram(steps.find(({ name }) => name === step)?.rest ?? []);
  return { server: read("nginx_server"), location: read("nginx_location") };
}
