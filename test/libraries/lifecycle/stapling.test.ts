// runner: tier full
/** OCSP stapling with a real responder, which is `openssl ocsp` behind an HTTP server. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { connect } from "node:tls";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { certificates, gateway, listener, podPort } from "../gateway/objects.ts";
import { ingress, reasons, secret } from "../harness/index.ts";
import { podSuite } from "./pod.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-ocsp-"));
process.on("exit", () => rmSync(folder, { recursive: true }));
const openssl = (command) => execFileSync("openssl", command.split(" "), { cwd: folder, stdio: "pipe" });
const read = (name) => readFileSync(join(folder, name), "utf8");
const REQUEST = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30";
openssl(`${REQUEST} -subj /CN=ca -keyout ca.key -out ca.crt`);

const asked = [];
const responder = createServer(async (request, response) => {
  asked.push(request.url);
  const body = await buffer(request);
  const encoded = decodeURIComponent(request.url.split("/").at(-1));
  writeFileSync(join(folder, "request"), body.length > 0 ? body : Buffer.from(encoded, "base64"));
  openssl("ocsp -index index -CA ca.crt -rsigner ca.crt -rkey ca.key -ndays 1 -reqin request -respout response");
  response.setHeader("content-type", "application/ocsp-response").end(readFileSync(join(folder, "response")));
});
await once(responder.listen(0, "127.0.0.1").unref(), "listening");
responder.on("connection", (socket) => socket.unref());
const origin = `http://127.0.0.1:${responder.address().port}`;

let serial = 1000;
function mustStaple(name, path, withIssuer = true) {
  const extensions = `-addext tlsfeature=status_request -addext authorityInfoAccess=OCSP;URI:${origin}${path}`;
  const signer = `-CA ca.crt -CAkey ca.key -set_serial 0x${++serial}`;
  openssl(`${REQUEST} -subj /CN=${name} ${signer} ${extensions} -keyout leaf.key -out leaf.crt`);
  appendFileSync(join(folder, "index"), `V\t491231000000Z\t\t${serial}\tunknown\t/CN=${serial}\n`);
  return secret(name, { certificate: read("leaf.crt") + (withIssuer ? read("ca.crt") : ""), key: read("leaf.key") });
}

const site = (name) => ingress(name, { [`${name}.test/`]: "web" }, { tls: [{ secretName: name }] });

async function isStapled({ address }, name, port = 8443) {
  const socket = connect({
    host: address,
    port,
    servername: `${name}.test`,
    rejectUnauthorized: false,
    requestOCSP: true,
  });
  let response;
  socket.on("OCSPResponse", (bytes) => (response = bytes));
  await once(socket, "secureConnect").finally(() => socket.destroy());
  return response?.length > 0;
}

podSuite("OCSP stapling", { extraContext: { ocspResponders: [`${origin}/listed`] } }, (test) => {
  test("OCSP responses from an allowed responder are stapled for Ingresses, Gateways and the default certificate", async (pod) => {
    const secure = gateway("secure", [listener("https", "HTTPS", 443, { tls: certificates("shop") })]);
    await pod.deploy(
      mustStaple("default-certificate", "/listed"),
      mustStaple("shop", "/listed/a"),
      site("shop"),
      secure,
    );
    const port = podPort(await pod.libraries.render(), 443, "secure");
    await until("the Ingress's response", () => isStapled(pod, "shop"));
    await until("the Gateway's response", () => isStapled(pod, "shop", port));
    await until("the default certificate's response", () => isStapled(pod, "unknown"));
  });

  test("new and renewed certificates get stapled OCSP responses without a reload", async (pod) => {
    assert.is(await pod.deploy(mustStaple("new", "/listed"), site("new"), mustStaple("shop", "/listed/a")), "runtime");
    await until("the new certificate's response", () => isStapled(pod, "new"));
    await until("the renewed certificate's response", () => isStapled(pod, "shop"));
  });

  test("an OCSP URL outside ocspResponders is never requested, and its certificate gets an OCSPNotStapled Event", async (pod) => {
    const secrets = [
      mustStaple("other", "/other"),
      mustStaple("longer", "/listed-not"),
      mustStaple("climbing", "/listed/../other"),
      mustStaple("alone", "/listed/alone", false),
    ];
    const names = secrets.map(({ metadata }) => metadata.name);
    await pod.deploy(secrets, names.map(site), mustStaple("zero", "/listed"), site("zero"));
    await until("the last certificate's response", () => isStapled(pod, "zero"));
    const rendered = await pod.libraries.render();
    for (const name of names) {
      assert.not(await isStapled(pod, name), name);
      assert.equal(reasons(rendered, `Secret default/${name}`), ["OCSPNotStapled"]);
    }
    assert.equal(reasons(rendered, "Secret default/zero"), []);
    assert.equal(
      asked.filter((url) => !/^\/listed(\/a)?(\/[^/]+)?$/.test(url)),
      [],
    );
  });
});
