/** Orders certificates from Pebble (RFC 8555), in the role of cert-manager. */
import "reflect-metadata";
import { createHash, generateKeyPairSync, KeyObject, sign } from "node:crypto";
import { Pkcs10CertificateRequestGenerator, SubjectAlternativeNameExtension } from "@peculiar/x509";
import { Agent, fetch } from "undici";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { startPebble } from "../../parts/pebble.ts";
import { eventually, until } from "../../support/poll.ts";
import { issue, startBackend, startDns } from "../harness/index.ts";
import type { Challenge } from "./solvers.ts";

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

async function createAccount(origin: string, dispatcher: Agent) {
  const directory = await (await eventually("Pebble listens", () => fetch(`${origin}/dir`, { dispatcher }))).json();
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const { crv, kty, x, y } = publicKey.export({ format: "jwk" });
  const jwk = { crv, kty, x, y };
  let account: object = { jwk };
  const post = async (url: string, content?: object) => {
    const nonce = (await fetch(directory.newNonce, { method: "HEAD", dispatcher })).headers.get("replay-nonce");
    const header = encode({ alg: "ES256", nonce, url, ...account });
    const payload = content === undefined ? "" : encode(content);
    const signature = sign("sha256", Buffer.from(`${header}.${payload}`), {
      key: privateKey,
      dsaEncoding: "ieee-p1363",
    });
    const body = JSON.stringify({ protected: header, payload, signature: signature.toString("base64url") });
    const headers = { "content-type": "application/jose+json" };
    const response = await fetch(url, { method: "POST", headers, body, dispatcher });
    const text = await response.text();
    if (!response.ok) throw new Error(`${url}: ${text}`);
    return { text, location: response.headers.get("location"), ...(text.startsWith("{") && JSON.parse(text)) };
  };
  account = { kid: (await post(directory.newAccount, { termsOfServiceAgreed: true })).location };
  return { post, directory, thumbprint: createHash("sha256").update(JSON.stringify(jwk)).digest("base64url") };
}

async function createRequest(host: string) {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const extensions = [new SubjectAlternativeNameExtension([{ type: "dns", value: host }])];
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: `CN=${host}`,
    keys,
    signingAlgorithm,
    extensions,
  });
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { csr: Buffer.from(request.rawData).toString("base64url"), key };
}

/**
 * Starts a Pebble that resolves every host to this loopback address, and fetches challenges from this port.
 * Solver pods listen on `podAddress`.
 */
export async function startIssuer(address: string, httpPort: number, podAddress = "127.0.0.1") {
  if (!address.startsWith("127.")) throw new Error(`${address} is not a loopback address`);
  const block = await takeAddresses();
  const listenAddress = `${block.pod(0)}:14000`;
  const identity = await issue([block.pod(0)]);
  const stopPebble = await startPebble({ listenAddress, identity, resolver: await startDns(address), httpPort });
  const dispatcher = new Agent({ connect: { ca: identity.ca } });
  const { post, directory, thumbprint } = await createAccount(`https://${listenAddress}`, dispatcher);
  const finished = (url: string) =>
    until(`${url} is decided`, async () => {
      const result = await post(url);
      return ["valid", "invalid"].includes(result.status) && result;
    });
  return {
    /** `present` deploys the solver's objects. Throws if the challenge fails. */
    async order(host: string, present: (challenge: Challenge) => Promise<unknown>) {
      const order = await post(directory.newOrder, { identifiers: [{ type: "dns", value: host }] });
      const { token, url } = (await post(order.authorizations[0])).challenges.find(({ type }) => type === "http-01");
      const pod = await startBackend("solver", {
        address: podAddress,
        handle: (_, response) => response.end(`${token}.${thumbprint}`),
      });
      await present({ host, token, pod });
      await post(url, {});
      const authorization = await finished(order.authorizations[0]);
      if (authorization.status !== "valid") throw new Error(`the challenge failed: ${authorization.text}`);
      const { csr, key } = await createRequest(host);
      await post(order.finalize, { csr });
      return { certificate: (await post((await finished(order.location)).certificate)).text, key };
    },
    async stop() {
      await dispatcher.close();
      await stopPebble();
      block.release();
    },
  };
}
