/** The table "Precedence of TLS settings" in docs/reference/ingress.md. */
import { type Ingress, WILDCARD, type World } from "./world.ts";

export interface Handshake {
  readonly certificate: string;
  readonly settings: readonly string[];
  /** The team that gets the TLS connections. */
  readonly passthrough?: string | undefined;
}

/** `gatewayWildcard` is the certificate of a Gateway that serves the wildcard. */
export function decideTls({ ingresses, secrets, isLate }: World, host: string, gatewayWildcard?: string): Handshake {
  const kindOf = ({ team }: Ingress) => secrets.get(`${team}-tls`);
  const isValid = (each: Ingress) => kindOf(each) !== "expired" && !(kindOf(each) === "brief" && isLate);
  const usable = ingresses.filter((each) => each.tls && kindOf(each));
  const listerOf = (name: string) => usable.find(({ tls }) => tls === name);
  const validFor = (name: string) => usable.find((each) => each.host === name && isValid(each));
  const orValid = (first: Ingress | undefined, ...names: string[]) =>
    first && !isValid(first) ? (names.map(validFor).find(Boolean) ?? first) : first;
  const onHost = ingresses.filter((each) => each.host === host);
  const settingsOf = (holder: Ingress | undefined): string[] =>
    onHost.flatMap(({ team, setting }) =>
      team === holder?.team && setting && setting !== "passthrough" ? setting : [],
    );

  const lister = listerOf(host);
  const wildcard = orValid(listerOf(WILDCARD), WILDCARD);
  let provider = lister ? orValid(lister, host) : orValid(listerOf(WILDCARD), host, WILDCARD);

  let holder = onHost.find(({ setting }) => setting === "ca" || setting === "ciphers");
  if (lister && (settingsOf(lister).length > 0 || !holder || holder.created > lister.created)) holder = lister;
  // The default certificate does not cover the host, so it gets a line only for a client CA.
  if (!provider) holder = onHost.find(({ setting, tls }) => setting === "ca" && !tls);
  const settings = settingsOf(holder);

  const isNeighborsRsa = lister && kindOf(lister) === "rsa" && (validFor(host) ?? lister).team !== lister.team;
  const hasEcdsaWildcard = wildcard && isValid(wildcard) && kindOf(wildcard) !== "rsa";
  if (isNeighborsRsa && hasEcdsaWildcard && (!gatewayWildcard || settings.length > 0)) provider = wildcard;

  const passing = onHost.find(({ setting }) => setting === "passthrough");
  const root = onHost.find(({ path }) => path === "/") ?? passing;
  const hasOwnLines = onHost.length > 0 && (provider !== undefined || holder !== undefined);
  const ofIngresses = provider ? `${provider.team}-tls` : "default";
  return {
    certificate: hasOwnLines ? ofIngresses : (gatewayWildcard ?? ofIngresses),
    settings,
    passthrough: root?.team === passing?.team ? passing?.team : undefined,
  };
}
