import { suite, type Test } from "uvu";
import * as assert from "uvu/assert";
import { type HaproxyVersion, missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, isFullTier } from "../../support/tier.ts";
import { type Proxy, serve } from "./proxy.ts";
import type { Libraries, Rendered } from "./render.ts";

interface Site {
  readonly proxy: Proxy;
  readonly rendered: Rendered;
}

/** Runs a group of tests against one HAProxy for each version of the test tier. */
export function trafficSuite(
  name: string,
  build: (version: HaproxyVersion) => Libraries,
  define: (test: Test<Site>) => void,
  environment: Record<string, string> = {},
  start: typeof serve = serve,
): void {
  for (const version of haproxyVersions) {
    const test = needing(suite<Site>(`${name} on HAProxy ${version}`), missingHaproxy(version));
    // uvu hides errors that hooks throw, so the start is a test.
    test(`${name}: HAProxy ${version} accepts the configuration without warnings`, async (site) => {
      const rendered = await build(version).render();
      Object.assign(site, { rendered, proxy: await start(rendered, environment) });
      assert.is(
        site.proxy
          .stderr()
          // The warnings about slow password hashes and about more threads than CPUs depend on the machine.
          .match(/^\[(ALERT|WARNING).* config : (?!.*(milliseconds to verify|threads running on a total of)).*/gm)
          ?.join("\n"),
        undefined,
      );
    });
    define(test);
    test.after((site) => site.proxy?.close());
    test.run();
  }
}

/** A `trafficSuite` that in the full tier also requires `haptic explain` to predict the response to each request. */
export const explainedSuite: typeof trafficSuite = (name, build, define, environment) =>
  trafficSuite(name, build, define, environment, async (...args) =>
    isFullTier ? (await import("./explained.ts")).serveExplained(...args) : serve(...args),
  );

/** Requests each `host/path` and compares the Service that responded, or else the status. */
export async function assertRoutes(
  proxy: Proxy,
  expected: Record<string, string | number>,
  tls = false,
): Promise<void> {
  const actual: typeof expected = {};
  for (const target of Object.keys(expected)) {
    const slash = target.indexOf("/");
    actual[target] = (await proxy.request({ host: target.slice(0, slash), path: target.slice(slash), tls })).outcome;
  }
  assert.equal(actual, expected);
}

/** The sorted reasons of the Events on `Kind namespace/name`. */
export const reasons = ({ events }: Rendered, object: string): string[] =>
  events
    .filter((event) => event.includes(` ${object}: `))
    .map((event) => event.split(" ")[0]!)
    .sort();
