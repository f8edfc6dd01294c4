/** Translates Traefik's entry points. */
import { isIP } from "node:net";
import { HELM_SETTINGS } from "../../../../common/setting-paths.ts";
import { isTrue, splitList, type StaticOptions } from "./options.ts";
import { SETTINGS, type Translator } from "./translator.ts";

export const ACME_ADVICE = "HAPTIC requests no certificates. Have cert-manager issue a Secret for these hosts.";

/** Traefik uses these for its own API and metrics. */
const INTERNAL = new Set(["traefik", "metrics"]);
const USUAL = {
  http: { name: "web", address: /:(80|8000)(\/tcp)?$/i },
  https: { name: "websecure", address: /:(443|8443)(\/tcp)?$/i },
};

/** The entry point that each of HAPTIC's ports replaces. */
export type PortNames = Partial<Record<keyof typeof USUAL, string>>;

/** A port gets at most one entry point, because a second one is often private. */
export function choosePortNames(options: StaticOptions): PortNames {
  const names = options.entryPoints;
  return Object.fromEntries(
    Object.entries(USUAL).flatMap(([port, usual]) => {
      const byName = names.length === 0 ? usual.name : [usual.name, port].find((name) => names.includes(name));
      if (byName !== undefined) return [[port, byName]];
      const byAddress = names.filter((name) => usual.address.test(options.get(`entryPoints.${name}.address`)));
      return byAddress.length === 1 ? [[port, byAddress[0]]] : [];
    }),
  ) as PortNames;
}

function translateRedirect(translator: Translator, name: string, ports: PortNames): void {
  const key = `entryPoints.${name}.http.redirections`;
  const option = (field: string): string => translator.options.get(`${key}.entryPoint.${field}`);
  if (option("to") === "") return;
  const leadsToHttps = [ports.https, ":443"].includes(option("to")) && option("scheme") !== "http";
  if (name !== ports.http || ports.https === undefined || !leadsToHttps) {
    translator.skip(key, "exposed", "Only a redirect from the HTTP port to the HTTPS port is translated.");
    return;
  }
  const differs = option("priority") !== "" || option("permanent") === "false";
  const difference = differs ? "The redirect is permanent, and comes before every route." : "";
  translator.carry(
    key,
    { [`${SETTINGS}.entryPoints.${name}.redirectTo`]: ports.https },
    { security: true, difference },
  );
}

function translateEntryPoint(translator: Translator, name: string, port: string): void {
  const key = `entryPoints.${name}`;
  const option = (field: string): string => translator.options.get(`${key}.${field}`);
  const setting = `${SETTINGS}.${key}`;
  translator.values[`${setting}.port`] = port;
  if (isTrue(option("asDefault"))) {
    translator.carry(`${key}.asDefault`, { [`${setting}.asDefault`]: true }, { security: true });
  }
  const middlewares = splitList(option("http.middlewares"));
  if (middlewares.length > 0) {
    translator.carry(`${key}.http.middlewares`, { [`${setting}.middlewares`]: middlewares }, { security: true });
  }
  if (translator.options.isEnabled(`${key}.http3`)) {
    translator.carry(`${key}.http3`, { [`${HELM_SETTINGS}.http3.enabled`]: true });
  }
  if (option("http.tls.certResolver") !== "") translator.skip(`${key}.http.tls.certResolver`, "blocked", ACME_ADVICE);
  if (!["", "default"].includes(option("http.tls.options"))) {
    translator.skip(
      `${key}.http.tls.options`,
      "exposed",
      'Name this TLSOption in each route, or rename it to "default".',
    );
  }
}

/** Traefik trusts proxies for each entry point, and HAPTIC for all ports. */
function translateTrust(
  translator: Translator,
  names: readonly string[],
  section: "forwardedHeaders" | "proxyProtocol",
): void {
  const { options } = translator;
  const keys = names.map((name) => `entryPoints.${name}.${section}`);
  const networksOf = (key: string): string[] =>
    isTrue(options.get(`${key}.insecure`)) ? ["0.0.0.0/0", "::/0"] : splitList(options.get(`${key}.trustedIPs`));
  const networks = [...new Set(keys.flatMap(networksOf))];
  const differences: string[] = [];
  if (keys.some((key) => new Set(networksOf(key)).size < networks.length)) {
    differences.push("It applies to both ports.");
  }
  if (section === "proxyProtocol") {
    differences.push("These sources must send the header, which Traefik does not require.");
  } else {
    differences.push("Allow lists and rate limits see the address that these proxies report.");
  }
  const values =
    section === "proxyProtocol"
      ? { [`${HELM_SETTINGS}.proxyProtocol`]: { enabled: true, sources: networks } }
      : { [`${HELM_SETTINGS}.trustedProxies`]: networks };
  const setting = section === "proxyProtocol" ? "proxyProtocol" : "trustedProxies";
  for (const key of keys.filter((each) => networksOf(each).length > 0)) {
    if (networks.some((network) => isIP(network.replace(/\/\d+$/, "")) === 0)) {
      translator.skip(key, "lost", `trustedIPs is not a list of CIDRs. Set extraContext.${setting} yourself.`);
    } else if (section === "forwardedHeaders" && networks.some((network) => network.endsWith("/0"))) {
      // Traefik's allow lists ignore these headers by default, and HAPTIC's would believe them.
      translator.skip(
        key,
        "lost",
        "Every client could choose its address. List your proxies in extraContext.trustedProxies.",
      );
    } else {
      translator.carry(key, values, { difference: differences.join(" ") });
    }
  }
}

export function translateEntryPoints(translator: Translator): void {
  const ports = choosePortNames(translator.options);
  const served = Object.values(ports);
  for (const [port, name] of Object.entries(ports)) {
    translateEntryPoint(translator, name, port);
    translateRedirect(translator, name, ports);
  }
  // Routes must not be served on a default entry point of the library that this Traefik lacks.
  for (const { name } of Object.values(USUAL).filter((usual) => !served.includes(usual.name))) {
    translator.values[`${SETTINGS}.entryPoints.${name}`] = null;
  }
  translateTrust(translator, served, "forwardedHeaders");
  translateTrust(translator, served, "proxyProtocol");

  const isDefault = (name: string): boolean => isTrue(translator.options.get(`entryPoints.${name}.asDefault`));
  for (const name of translator.options.entryPoints.filter((each) => !served.includes(each) && !INTERNAL.has(each))) {
    const key = `entryPoints.${name}`;
    if (isDefault(name) && !served.some(isDefault)) {
      translator.skip(
        key,
        "exposed",
        "Routes without entry points would move from this one to the public ports. Name it in them.",
      );
    } else {
      translator.skip(
        key,
        "lost",
        "It is not served. Use a second release for private HTTP routes, or a TCPRoute for TCP.",
      );
    }
  }
}
