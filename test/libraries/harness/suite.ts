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

/** Long generated tests have their full size on the newest HAProxy of the full tier, and CI's size on the others. */
export const hasFullSize = (version: HaproxyVersion): boolean => isFullTier && version === haproxyVersions[0];

let suiteVersions = haproxyVersions;

/** For cases that depend on the version. The traffic suites that `declare` adds run only on that version. */
export function forEachVersion(declare: (version: HaproxyVersion) => void): void {
  for (const version of haproxyVersions) {
    suiteVersions = [version];
    declare(version);
  }
  suiteVersions = haproxyVersions;
}

/** For tests that mostly wait. It fails after all versions have ended, and names the first that failed. */
export async function onAllVersionsAtOnce(run: (version: HaproxyVersion) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(haproxyVersions.map((version) => run(version)));
  for (const [index, result] of results.entries()) {
    if (result.status === "fulfilled") continue;
    result.reason.message = `HAProxy ${haproxyVersions[index]}: ${result.reason.message}`;
    throw result.reason;
  }
}

export function assertNoWarnings(proxy: Proxy): void {
  // The warnings about slow password hashes and about more threads than CPUs depend on the machine.
  const warning = /^\[(ALERT|WARNING).* config : (?!.*(milliseconds to verify|threads running on a total of)).*/gm;
  assert.is(proxy.stderr().match(warning)?.join("\n"), undefined);
}

/** Runs a group of tests against one HAProxy for each version of the test tier. */
export function trafficSuite(
  name: string,
  build: (version: HaproxyVersion) => Libraries,
  define: (test: Test<Site>, version: HaproxyVersion) => void,
  environment: Record<string, string> = {},
  start: typeof serve = serve,
): void {
  for (const version of suiteVersions) {
    const test = needing(suite<Site>(`${name} on HAProxy ${version}`), missingHaproxy(version));
    // uvu hides errors that hooks throw, so the start is a test.
    test(`${name}: HAProxy ${version} accepts the configuration without warnings`, async (site) => {
      const rendered = await build(version).render();
      Object.assign(site, { rendered, proxy: await start(rendered, environment) });
      assertNoWarnings(site.proxy);
    });
    define(test, version);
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
