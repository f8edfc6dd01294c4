/** The settings of a TLS handshake, from the options of its bind and of its line in the crt-list. */
import type { X509Certificate } from "node:crypto";
import { parseCertificates } from "../../common/pem.ts";
import { baseName } from "../../engine/plan/index.ts";
import type { OfferedCertificate } from "./certificates.ts";
import type { ConfigRules } from "./maps/config-rules.ts";
import type { RouteData } from "./maps/route-data.ts";

export interface ClientCa {
  /** The handshake fails without a trusted certificate. If it does not, a route's step may still require one. */
  readonly isRequired: boolean;
  readonly path: string;
  /** Such as `CN=Example CA`. */
  readonly listSubjects: () => string[];
}

export interface Handshake {
  /** The first is the one that current clients get. A second one is for those that support only RSA. */
  readonly certificates: readonly OfferedCertificate[];
  /** Such as `TLSv1.2`. */
  readonly minVersion: string;
  readonly maxVersion: string;
  readonly clientCa: ClientCa | undefined;
  /** The options that each certificate's line inherits. */
  readonly bindOptions: string;
}

/** Node.js returns undefined for an empty subject, although its type does not say so. */
const describeSubject = ({ subject = "" }: Partial<X509Certificate>): string => subject.replaceAll("\n", ", ");

/** Undefined without a certificate, in which case the handshake fails. */
export function describeHandshake(
  certificates: readonly OfferedCertificate[],
  rules: ConfigRules,
  data: RouteData,
): Handshake | undefined {
  const [first] = certificates;
  if (first === undefined) return undefined;
  const bindOptions = rules.findBindOptions(first.list);
  const words = `${rules.findDefaultBindOptions()} ${bindOptions} ${first.options}`.split(/\s+/);
  const read = (name: string): string | undefined =>
    words.includes(name) ? words[words.lastIndexOf(name) + 1] : undefined;
  const path = read("ca-file") ?? read("ca-verify-file");
  const verify = read("verify") ?? "none";
  const listSubjects = (): string[] => parseCertificates(data.read(baseName(path ?? ""))).map(describeSubject);
  return {
    certificates,
    minVersion: read("ssl-min-ver") ?? "TLSv1.2",
    maxVersion: read("ssl-max-ver") ?? "TLSv1.3",
    clientCa:
      path === undefined || verify === "none" ? undefined : { isRequired: verify === "required", path, listSubjects },
    bindOptions,
  };
}
