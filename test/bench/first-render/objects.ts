/** Ingresses as Helm installs them, each with a Service, an EndpointSlice and a TLS Secret. */
import { execFileSync } from "node:child_process";
import { endpointSlice, ingress, secret, service } from "../../libraries/harness/objects.ts";
import { copiesOf, PLACEHOLDER } from "../certificate-copies.ts";
import { ingressAnnotations } from "../cluster/features.ts";

function selfSigned(host: string, keyOptions: string) {
  const command = `req -x509 -nodes -keyout - -subj /CN=bench -addext subjectAltName=DNS:${host} -newkey ${keyOptions}`;
  const output = execFileSync("openssl", command.split(" "), { encoding: "utf8", stdio: "pipe" });
  const [key, certificate] = output.split(/(?=-----BEGIN)/);
  return { key, certificate };
}

/** Every second host has an RSA key and a chain. */
const identities = [
  copiesOf(selfSigned(PLACEHOLDER, "ec -pkeyopt ec_paramgen_curve:P-256")),
  copiesOf(selfSigned(PLACEHOLDER, "rsa:2048"), selfSigned("intermediate", "rsa:2048").certificate),
];

export function routeObjects(id: number, isAnnotated: boolean) {
  const name = `r${String(id).padStart(6, "0")}`;
  const host = `${name}.example.com`;
  const tls = [{ hosts: [host], secretName: name }];
  const route = ingress(name, { [`${host}/`]: name }, { tls }, ingressAnnotations(name));
  if (!isAnnotated) delete route.metadata.annotations;
  const endpoints = [{ addresses: [`10.1.${id >> 8}.${id & 255}`] }];
  return [service(name), endpointSlice(name, { endpoints }), secret(name, identities[id % 2](host)), route];
}
