/** The hosts' certificates: ECDSA with a P-256 key, or RSA with a 2048-bit key and its issuer as a chain. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createAuthority, type Identity } from "../../../src/adapters/pki/authority.ts";
import { copiesOf, PLACEHOLDER } from "../certificate-copies.ts";
import { options } from "./options.ts";
import { folder } from "./processes.ts";

/** A certificate gets a warning in its last 14 days. */
const DAYS_LEFT = options.expiring ? 10 : 29;

export const authority = await createAuthority("bench", new Date());

function issueRsa(name: string, issuer?: string, extensions: string[] = []): Identity {
  const args = [
    ...`req -x509 -newkey rsa:2048 -nodes -days ${DAYS_LEFT} -subj /CN=${name}`.split(" "),
    ...`-keyout ${name}.key -out ${name}.crt`.split(" "),
    ...(issuer ? ["-CA", `${issuer}.crt`, "-CAkey", `${issuer}.key`] : []),
    ...extensions.flatMap((extension) => ["-addext", extension]),
  ];
  execFileSync("openssl", args, { cwd: folder, stdio: "pipe" });
  const [certificate, key] = ["crt", "key"].map((type) => readFileSync(join(folder, `${name}.${type}`), "utf8"));
  return { certificate, key };
}

issueRsa("root");
const intermediate = issueRsa("intermediate", "root");
const leafExtensions = [`subjectAltName=DNS:${PLACEHOLDER}`, "basicConstraints=CA:FALSE"];

export const rsaCertificate = copiesOf(issueRsa(PLACEHOLDER, "intermediate", leafExtensions), intermediate.certificate);
const issueEcdsa = (names: string[]) => authority.issue(names, "server", new Date(Date.now() + DAYS_LEFT * 86_400_000));
export const ecdsaCertificate = copiesOf(await issueEcdsa([PLACEHOLDER]));

/** The subdomains of a ListenerSet, each with a route. */
export const APPS = Array.from({ length: 16 }, (_, index) => `app${index}`);
export const setCertificate = copiesOf(await issueEcdsa(APPS.map((app) => `${app}.${PLACEHOLDER}`)));
