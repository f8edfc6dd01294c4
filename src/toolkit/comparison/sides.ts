/** Runs two versions side by side. */
import { listRules, RuleIndex, tableOf } from "./rules/rules.ts";
import { addTextGuards } from "./text-guards/settings.ts";
import { Proxy, type ProxyOptions } from "./traffic/proxy.ts";
import type { Version } from "./types.ts";

export interface SideOptions extends Pick<ProxyOptions, "binary" | "runLua" | "environment"> {
  readonly onProgress?: (done: number, total: number) => void;
}

export interface Side {
  readonly name: "before" | "after";
  readonly version: Version;
  readonly proxy: Proxy;
  readonly rules: RuleIndex;
}

/** `options.gateway` applies only to `after`. */
export async function withSides<T>(
  before: Version,
  after: Version,
  options: ProxyOptions,
  use: (before: Side, after: Side) => Promise<T>,
): Promise<T> {
  const proxies: Proxy[] = [];
  const open = async (name: Side["name"], version: Version, gateway?: string): Promise<Side> => {
    const proxy = await Proxy.start(version.outcome.result!, version.extraContext, { ...options, gateway });
    proxies.push(proxy);
    const rules = addTextGuards(listRules(version, proxy.gateways), version.textGuards);
    return { name, version, proxy, rules: new RuleIndex(rules, tableOf(version)) };
  };
  try {
    return await use(await open("before", before), await open("after", after, options.gateway));
  } finally {
    await Promise.all(proxies.map((proxy) => proxy.close()));
  }
}
