/** Translates the static options of Traefik into Helm values. */
import { ACME_ADVICE, translateEntryPoints } from "./entry-points.ts";
import { translateFileProvider } from "./file-provider.ts";
import { isTrue, splitList } from "./options.ts";
import { type EntryPoint, planEntryPoints } from "./ports.ts";
import { SETTINGS, Translator } from "./translator.ts";
import type { Installation } from "./workload.ts";

const PROVIDERS = ["providers.kubernetesCRD", "providers.kubernetesIngress", "providers.kubernetesGateway"];

const SYNTAX = "core.defaultRuleSyntax";

/** The library's setting has the last part of the name. */
const SWITCHES = [
  "providers.kubernetesCRD.allowCrossNamespace",
  "providers.kubernetesIngress.strictPrefixMatching",
  "serversTransport.insecureSkipVerify",
];

/** These concern only Traefik's own process, or describe what HAPTIC does anyway. */
const HARMLESS = [
  /^(global|api|ping|log|accesslog|metrics|tracing|experimental|configfile)(\.|$)/,
  /^entrypoints\.(traefik|metrics)\./,
  /^entrypoints\.[^.]+\.(address$|http\.tls($|\.domains|\.options)|transport\.lifecycle|observability|reuseport)/,
  /^providers(\.providersthrottleduration|\.kubernetes(crd|ingress|gateway))?$/,
  /^providers\.\w+\.(allow(empty|externalname)services|ingressendpoint|publishedservice|statusaddress|ingressclass)/,
  /^providers\.kubernetescrd\.safenaming$/,
  /^providers\.\w+\.(endpoint|token|certauthfilepath|throttleduration|experimentalchannel|defaulttlsresourcesnamespace)/,
];

/** Options that are off unless they are set, so that false changes nothing. */
const OFF_BY_DEFAULT =
  /^providers\.[^.]+$|\.(insecure|strict|disable|notappend|asdefault$|http3$|allowcrossnamespace$|nativelbbydefault$)\w*$/;

/** Traefik can limit each provider to some objects. Serving the others would publish them. */
function translateScope(translator: Translator): void {
  const { options } = translator;
  const providers = PROVIDERS.filter((name) => options.isEnabled(name));
  const namespacesOf = (provider: string): string[] => splitList(options.get(`${provider}.namespaces`)).sort();
  const isUniform = new Set(providers.map((provider) => namespacesOf(provider).join())).size === 1;
  for (const provider of providers) {
    if (options.get(`${provider}.labelSelector`) !== "") {
      translator.skip(
        `${provider}.labelSelector`,
        "exposed",
        "Objects without these labels would be served too. Use a class.",
      );
    }
    const namespaces = namespacesOf(provider);
    if (namespaces.length === 0) continue;
    if (isUniform) {
      const difference = "The release's namespace is watched too.";
      translator.carry(
        `${provider}.namespaces`,
        { "controller.watchNamespaces": namespaces },
        { security: true, difference },
      );
    } else {
      const message = "The providers differ, so all namespaces would be served. Set controller.watchNamespaces.";
      translator.skip(`${provider}.namespaces`, "exposed", message);
    }
  }
}

function reportUntranslated(translator: Translator): void {
  for (const [name, value] of translator.options.all) {
    // For these options, false is the strict value.
    const isFilter = /\.encodedcharacters\./i.test(name);
    if (value === "" || (isFilter && value === "true") || translator.covers(name)) continue;
    if (HARMLESS.some((pattern) => pattern.test(name.toLowerCase()))) continue;
    const section = name.split(".", 2).join(".");
    if (value === "false" && !isFilter) {
      if (!OFF_BY_DEFAULT.test(name.toLowerCase())) translator.leaveUnread(name);
    } else if (/^certificatesresolvers\./i.test(name)) {
      translator.skip(section, "lost", ACME_ADVICE);
    } else if (/^providers\.(?!kubernetes(crd|ingress|gateway)\.)/i.test(name)) {
      translator.skip(
        section,
        "lost",
        "The routes, middlewares and TLS options of this provider are not read. Create objects for them.",
      );
    } else if (/timeouts\./i.test(name)) {
      translator.skip(
        name,
        "unverified",
        "HAProxy limits pauses instead of whole transfers. Review extraContext.timeouts.",
      );
    } else {
      translator.leaveUnread(name);
    }
  }
}

export function translateOptions(
  installation: Installation,
  entryPoints: readonly EntryPoint[] = planEntryPoints(installation, { routes: [], services: [] }),
): Translator {
  const translator = new Translator(installation);
  const { options, unread } = installation;
  for (const cause of unread) translator.leaveUnread("configuration", cause);
  for (const key of installation.unknownValues) translator.leaveUnread(key);
  translateEntryPoints(translator, entryPoints);
  translateFileProvider(translator, installation);
  if (["v2", "v3"].includes(options.get(SYNTAX))) {
    translator.carry(SYNTAX, { [`${SETTINGS}.defaultRuleSyntax`]: options.get(SYNTAX) });
  }
  translateScope(translator);
  for (const name of SWITCHES.filter((each) => isTrue(options.get(each)))) {
    translator.carry(name, { [`${SETTINGS}.${name.split(".").at(-1)}`]: true });
  }
  const classOption = "providers.kubernetesCRD.ingressClass";
  if (options.get(classOption) !== "") {
    translator.carry(classOption, { [`${SETTINGS}.ingressClass`]: options.get(classOption) }, { security: true });
  }
  reportUntranslated(translator);
  return translator;
}
