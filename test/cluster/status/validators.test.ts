// runner: tier ci
// runner: open realm
// runner: limit 300 s
/** Tests how the results and outages of an output validator are reported on the configuration object. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { CONFIG } from "../../e2e/harness/configuration.ts";
import { ingress, service } from "../../libraries/harness/index.ts";
import { type Stage, startStage } from "./harness.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-validator-"));
const socketPath = join(folder, "socket");
let stage: Stage;
let stopValidator;
let rejects = /forbidden/;

async function startValidator() {
  const sockets = new Set();
  const server = createServer((socket) => {
    sockets.add(socket.on("error", () => {}));
    let received = Buffer.alloc(0);
    socket.on("data", (chunk) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 4 || received.length < 4 + received.readUInt32BE()) return;
      const [{ path, content }] = JSON.parse(received.subarray(4).toString()).files;
      received = Buffer.alloc(0);
      const errors = rejects.test(content) ? [{ path, line: 0, column: 0, message: "not allowed" }] : [];
      const verdict = { protocol_version: 1, result: errors.length > 0 ? "error" : "valid", errors };
      const frame = Buffer.from(`    ${JSON.stringify(verdict)}`);
      frame.writeUInt32BE(frame.length - 4);
      socket.write(frame);
    });
  });
  await once(server.listen(socketPath), "listening");
  stopValidator = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

test.after(async () => {
  await stage?.close();
  stopValidator();
  rmSync(folder, { recursive: true });
});

const validated = () => stage.get("HAProxyTemplateConfig", CONFIG.name).status?.conditions?.[0];
const site = (name) => ingress(name, { [`${name}.test/`]: "web" }, { ingressClassName: "haptic" });

test("when an external validator rejects an Ingress, the failure Event goes to the Ingress, not to the HAProxyTemplateConfig", async () => {
  await startValidator();
  stage = await startStage("127.41.7.2", { validators: [{ name: "policy", socketPath, files: ["maps/*"] }] });
  const before = await stage.until("the configuration is valid", validated);
  stage.put(service("web", { ports: [{ name: "http", port: 80 }] }), site("forbidden"));
  await stage.until("the Ingress is blamed", () => stage.events("forbidden", "OutputValidationFailed")[0]);
  await stage.advance(2_000);
  assert.equal(stage.events(CONFIG.name, "RenderFailed"), []);
  assert.equal(validated(), before);
  stage.remove("Ingress", "forbidden");
});

test("while an external validator is down, the HAProxyTemplateConfig stays Validated=True, with a message that names the validator", async () => {
  stopValidator();
  stage.put(site("waiting"));
  await stage.until("the outage is named", () => /wait for a validator.*policy/.test(validated().message));
  assert.is(validated().status, "True");
  await stage.until("it has an Event", () => stage.events(CONFIG.name, "ValidatorUnavailable")[0], { stepMs: 200 });
  assert.equal(stage.events(CONFIG.name, "RenderFailed"), []);
  await startValidator();
  await stage.until("it has recovered", () => validated().message === "The configuration is valid", { stepMs: 200 });
});

test("if an external validator rejects all rendered output, the HAProxyTemplateConfig gets a RenderFailed Event", async () => {
  rejects = /^/;
  stage.put(site("innocent"));
  await stage.until("the configuration is blamed", () => stage.events(CONFIG.name, "RenderFailed")[0], { stepMs: 100 });
  await stage.until("its condition is false", () => validated().reason === "ConfigInvalid");
});

test.run();
