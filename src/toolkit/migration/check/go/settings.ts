/** Finds the keys of Go HAPTIC's `extraContext` that lose their effect, or get another. */
import { isDeepStrictEqual } from "node:util";
import { HELM_SETTINGS } from "../../../../common/setting-paths.ts";
import { EMPTY_CONFIG, type JsonMap, parseObjects, readRenamedSettings } from "../../../../engine/config/index.ts";
import { loadObjects } from "../../../input/loading.ts";
import type { Finding } from "../types.ts";
import { get, type Settings } from "../values.ts";
import { findingOf, loadGoCatalog } from "./catalog.ts";

export function goSettingFindings(id: string, old: Settings, next: Settings = old): Finding[] {
  const config = parseObjects(JSON.stringify(EMPTY_CONFIG), "the values");
  const { spec } = loadObjects(config, "the values", { bundled: ["default", ...next.libraries] });
  const defaults = (spec.templatingSettings?.extraContext ?? {}) as JsonMap;
  const protective = new RegExp(loadGoCatalog().protective);
  const findings = readRenamedSettings(defaults).flatMap(([path, { to, hint, protects, accepts = [] }]) => {
    const value = get(old.extraContext, path) ?? {};
    const isImplemented = to !== undefined || get(defaults, path) !== undefined;
    if (isImplemented || [{}, ...accepts].some((each) => isDeepStrictEqual(each, value))) return [];
    const key = `${HELM_SETTINGS}.${path}`;
    const security = protects === true || protective.test(key);
    return findingOf(id, key, { status: "lost", note: `It has no effect here; ${hint}.`, security });
  });
  const proxyProtocol = ({ extraContext }: Settings, key: string): unknown => get(extraContext, `proxyProtocol.${key}`);
  const isEnabled = [old, next].every((each) => proxyProtocol(each, "enabled") === true);
  if (isEnabled && !proxyProtocol(next, "httpPort") && !proxyProtocol(next, "httpsPort")) {
    const note =
      "Go HAPTIC reads the PROXY header on ports of its own. Here the normal ports would require it. Also set httpPort or httpsPort.";
    findings.push({ ...findingOf(id, `${HELM_SETTINGS}.proxyProtocol`, { status: "lost", note }), impact: "blocked" });
  }
  return findings;
}
