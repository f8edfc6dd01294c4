/** The opt-in values with which Coraza runs the rules of ModSecurity: an application and a policy for each set of rules. */
import { hash } from "node:crypto";
import { HELM_SETTINGS } from "../../../../common/setting-paths.ts";
import { mergeAll } from "../../../../engine/config/index.ts";
import { formatYaml } from "../../../../engine/manifest/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { describeObject } from "../findings.ts";
import { idOf, itemsAt, textAt } from "../gateway/objects.ts";
import { loadSpec } from "../input.ts";
import type { Finding, Subject } from "../types.ts";
import { get, nest, type Settings } from "../values.ts";
import { INCLUDE_CORE_RULES, INCLUDE_DEFAULTS, translateRules } from "./seclang.ts";

const WAF_KEY = /(^|\/)(enable-modsecurity|enable-owasp-[-\w]+|modsecurity-snippet)$/;
const ENGINE_ONLY = /^(SecRuleEngine (On|DetectionOnly))?$/i;
/** HAPTIC's own mode `detect` does the same. */
const DETECTION_ONLY = /^SecRuleEngine DetectionOnly$/i;
const TURNS_ENGINE_ON = /^(?!\s*#).*ctl:\W*ruleEngine=On/im;
const CONFIG_MAP = "coraza";

const isOn = (text: string): boolean => /^(true|t|1)$/i.test(text);

/** The WAF annotations of an Ingress. */
interface Snippet {
  readonly text: string;
  readonly hasCoreRules: boolean;
  readonly object: string;
}

/** The content of charts/haptic/files/migrate-nginx/coraza.yaml. */
interface Recipe {
  readonly values: object;
  readonly config: object;
  readonly defaultDirectives: string;
}

/** Its key in `modsecuritySnippets`. spoa-hub/modsecurity.yaml computes the same. */
const keyOf = ({ text, hasCoreRules }: Omit<Snippet, "object">): string =>
  hash("sha256", text.replaceAll(/[ \t\r]*\n[ \t\r\n]*/g, "\n")) + (hasCoreRules ? "-crs" : "");

/** Translates what ingress-nginx loads for an Ingress. `global` is the data of its ConfigMap. */
function rulesOf(global: unknown, { text, hasCoreRules }: Snippet): ReturnType<typeof translateRules> {
  const hasGlobalCoreRules = isOn(textAt(global, "enable-owasp-modsecurity-crs"));
  const ownCoreRules = hasCoreRules && !hasGlobalCoreRules ? INCLUDE_CORE_RULES : "";
  if (!isOn(textAt(global, "enable-modsecurity"))) {
    return translateRules(`${text || INCLUDE_DEFAULTS}\n${ownCoreRules}`, "");
  }
  const inherited = textAt(global, "modsecurity-snippet") || INCLUDE_DEFAULTS;
  return translateRules(`${text}\n${ownCoreRules}`, `${inherited}\n${hasGlobalCoreRules ? INCLUDE_CORE_RULES : ""}`);
}

/** The value of an annotation that the old controller reads, whatever its prefix. */
function annotationOf(ingress: KubeObject | undefined, findings: readonly Finding[], name: string): string {
  const key = findings.find((each) => each.key.endsWith(`/${name}`) && !each.ignored)?.key ?? "";
  return textAt(ingress, "metadata", "annotations", key).trim();
}

function snippetsOf(ingress: KubeObject, findings: readonly Finding[]): Snippet[] {
  const text = annotationOf(ingress, findings, "modsecurity-snippet");
  if (DETECTION_ONLY.test(text)) return [];
  const hasCoreRules = isOn(annotationOf(ingress, findings, "enable-owasp-core-rules"));
  return [{ text, hasCoreRules, object: idOf(ingress) }];
}

/** A rule of the ConfigMap can turn blocking on for a request, but HAPTIC's mode `detect` never blocks. */
export function applyEngineSwitches(subjects: readonly Subject[], all: readonly KubeObject[]): readonly Subject[] {
  const objects = new Map(all.map((each) => [idOf(each), each]));
  const isSwitched = subjects.some((each) => {
    const data = objects.get(describeObject(each))?.["data"];
    return isOn(textAt(data, "enable-modsecurity")) && TURNS_ENGINE_ON.test(textAt(data, "modsecurity-snippet"));
  });
  if (!isSwitched) return subjects;
  const message =
    "A rule of the ConfigMap has ctl:ruleEngine=On, so it blocks here too, but HAPTIC would only detect. " +
    "Add a comment line to this snippet, and the opt-ins will give it an application that does both.";
  return subjects.map((subject) => {
    const annotation = annotationOf.bind(undefined, objects.get(describeObject(subject)), subject.findings);
    const isOff = /^(false|f|0)$/i.test(annotation("enable-modsecurity"));
    if (isOff || !DETECTION_ONLY.test(annotation("modsecurity-snippet"))) return subject;
    const expose = (finding: Finding): Finding =>
      finding.key.endsWith("/modsecurity-snippet") && !finding.impact
        ? { ...finding, status: "lost", impact: "exposed", security: true, message }
        : finding;
    return { ...subject, findings: subject.findings.map(expose) };
  });
}

/** The ConfigMap's WAF is no longer lost once the values have the opt-ins for it. */
export function applyGlobalRules(finding: Finding, { libraries, extraContext }: Settings): Finding {
  if (!finding.object.startsWith("ConfigMap ") || !WAF_KEY.test(finding.key) || !finding.impact) return finding;
  const isBound = get(extraContext, `spoaHub.modsecuritySnippets.${keyOf({ text: "", hasCoreRules: false })}`);
  if (!isBound || !libraries.includes("spoa-hub") || get(extraContext, "routeDefaults.waf-mode") !== "deny") {
    return finding;
  }
  const { impact: _, ...resolved } = finding;
  return { ...resolved, status: "different", message: "The rules are those of the agent's application default." };
}

/** `values` are those that the opt-ins will follow. Helm replaces lists, so their `extraObjects` are repeated. */
export function suggestCoraza(
  subjects: readonly Subject[],
  all: readonly KubeObject[],
  values: object,
): { optInValues: object; notes: string[] } {
  const users = subjects.filter(({ findings }) => findings.some(({ key }) => WAF_KEY.test(key)));
  const isLost = users.some(({ findings }) => findings.some(({ key, impact }) => WAF_KEY.test(key) && impact));
  const objects = new Map(all.map((each) => [idOf(each), each]));
  const configMapId = users.filter(({ kind }) => kind === "ConfigMap").map(describeObject)[0] ?? "";
  const global = objects.get(configMapId)?.["data"];
  const isGlobal = isOn(textAt(global, "enable-modsecurity"));
  // Later Ingresses must get the ConfigMap's rules too. The first of these is for those without annotations.
  const inheriting = (isGlobal ? ["", "SecRuleEngine On"] : []).flatMap((text) =>
    [false, true].map((hasCoreRules) => ({ text, hasCoreRules, object: configMapId })),
  );
  const snippets = users
    .filter(({ kind }) => kind === "Ingress")
    .flatMap((each) => snippetsOf(objects.get(describeObject(each))!, each.findings));
  const hasRules = isGlobal || snippets.some(({ text }) => !ENGINE_ONLY.test(text));
  if (!isLost || !hasRules) return { optInValues: {}, notes: [] };

  const recipe = loadSpec("migrate-nginx/coraza.yaml") as Recipe;
  const shared = inheriting[0] ? rulesOf(global, inheriting[0]) : { directives: recipe.defaultDirectives };
  if ("problem" in shared) {
    return { optInValues: {}, notes: [`The opt-ins lack the WAF of ${configMapId}, because ${shared.problem}.`] };
  }
  const names = new Map([[shared.directives, "default"]]);
  const bindings: Record<string, string> = {};
  const notes: string[] = [];
  for (const [key, [snippet]] of Map.groupBy([...inheriting, ...snippets], keyOf)) {
    const result = rulesOf(global, snippet!);
    if ("problem" in result) {
      const advice = `Write an application for it, and add ${key} to ${HELM_SETTINGS}.spoaHub.modsecuritySnippets.`;
      notes.push(
        `The opt-ins lack the modsecurity-snippet of ${snippet!.object}, because ${result.problem}. ${advice}`,
      );
      continue;
    }
    bindings[key] = names.get(result.directives) ?? `modsecurity-${hash("sha256", result.directives).slice(0, 12)}`;
    names.set(result.directives, bindings[key]);
  }
  const applications = [...names].map(([directives, name]) => ({ name, log_format: "json", directives }));
  const configMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: CONFIG_MAP },
    data: { "config.yaml": formatYaml({ ...recipe.config, applications }) },
  };
  const others = itemsAt(values, "extraObjects").filter((each) => textAt(each, "metadata", "name") !== CONFIG_MAP);
  const policies = Object.fromEntries(Object.values(bindings).map((name) => [name, {}]));
  const spoaHub = { policies, modsecuritySnippets: bindings };
  const hub = nest(HELM_SETTINGS, { spoaHub, ...(isGlobal && { routeDefaults: { "waf-mode": "deny" } }) });
  return { optInValues: mergeAll([recipe.values, hub, { extraObjects: [...others, configMap] }]), notes };
}
