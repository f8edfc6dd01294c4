import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { assembleAndCheck, EMPTY_CONFIG } from "../../../../src/engine/config/index.ts";
import { globMatcher } from "../../../../src/engine/templating/index.ts";
import { ValidatorSet } from "../../../../src/adapters/validation/index.ts";

const folder = mkdtempSync(join(tmpdir(), "haptic-validator-"));
const socketPath = join(folder, "socket");
const { signal } = new AbortController();
const plan = (paths = ["general/a.toml"], bytes = Buffer.from("é\n")) => ({
  files: new Map(paths.map((path) => [path, { path, size: bytes.length, blocks: [{ bytes }] }])),
});
function frame(response = {}) {
  const text =
    typeof response === "string" ? response : JSON.stringify({ protocol_version: 1, result: "valid", ...response });
  const bytes = Buffer.from(`    ${text}`);
  bytes.writeUInt32BE(bytes.length - 4);
  return bytes;
}
let server, validators, requests, connections;

async function start(respond = (socket) => socket.write(frame()), settings = {}) {
  [requests, connections] = [[], 0];
  server = createServer((socket) => {
    connections += 1;
    socket
      .on("error", () => {})
      .on("data", (data) => respond(socket, requests.push(JSON.parse(data.subarray(4, 4 + data.readUInt32BE())))));
  });
  await once(server.listen(socketPath), "listening");
  validators = new ValidatorSet([{ name: "waf", socketPath, files: ["general/*"], timeoutMs: 30_000, ...settings }]);
}
test.after.each(() => {
  validators.close();
  server.close();
});
test.after(() => rmSync(folder, { recursive: true }));

test("a validator sidecar is sent the rendered files that match its globs, over one reused connection", async () => {
  await start(undefined, { dataFiles: ["*/*.conf"] });
  const files = plan(["haproxy.cfg", "general/a.toml", "general/b.conf", "general/sub/c.toml"]);
  for (let run = 0; run < 2; run++) assert.is((await validators.check(files, signal)).passed, true);
  const sent = [
    { path: "general/a.toml", content: "é\n", kind: "config" },
    { path: "general/b.conf", content: "é\n", kind: "data" },
  ];
  assert.equal([requests, connections], [[1, 2].map(() => ({ protocol_version: 1, files: sent })), 1]);
});

for (const [maxConnections, expected] of [
  [3, 3],
  [32, 16],
]) {
  test(`concurrent validator sidecar checks with maxConnections ${maxConnections} open ${expected} connections`, async () => {
    await start(undefined, { maxConnections });
    const files = plan(Array.from({ length: 40 }, (_, index) => `general/${index}`));
    await Promise.all([validators.check(files, signal), validators.check(files, signal)]);
    assert.equal([requests.length, connections], [80, expected]);
  });
}

test("if a validator sidecar drops the connection, the controller retries and reports the errors that the sidecar returns", async () => {
  const errors = [{ path: "general/a.toml", line: 3, column: 2, message: "bad\nkey" }];
  await start(async (socket, count) => {
    if (count === 1) return socket.destroy();
    for (const byte of frame({ result: "error", errors, warnings: [{ message: "old" }] })) {
      await turn(socket.write(Buffer.of(byte)));
    }
  });
  const { passed, message, warnings } = await validators.before(assert.unreachable)(plan(), signal);
  assert.equal(
    [passed, message, warnings],
    [false, "validator waf: general/a.toml:3:2: bad key", ["validator waf: old"]],
  );
});

for (const [problem, bytes] of [
  ["not valid JSON", frame("{")],
  ["protocol_version must be 1", frame({ protocol_version: 2 })],
  ['result must be "error"', frame({ errors: [{ path: "a", message: "b" }] })],
  ["a diagnostic has", frame({ result: "error", errors: [null] })],
  ["out of memory", frame({ result: "error", errors: [{ path: "", message: "out of memory" }] })],
  ["the frame exceeds", Buffer.from("HTTP/1.1 400")],
  ["data after the frame", Buffer.concat([frame(), frame()])],
  ["closed before a complete response", frame().subarray(0, 9)],
  ["timed out after 0.05s", undefined],
]) {
  test(`a broken response from a validator sidecar raises an error that contains "${problem}"`, async () => {
    await start((socket) => bytes && socket.end(bytes), bytes ? {} : { timeoutMs: 50 });
    const error = await validators.check(plan(), signal).catch((thrown) => thrown);
    assert.equal([error.code, validators.wasInterrupted], ["HAPTIC_E_VALIDATOR", true]);
    assert.match(error.message, problem);
  });
}

test("an oversized file is not sent to a validator sidecar, and a stopped sidecar fails its health check", async () => {
  await start();
  assert.match(
    (await validators.check(plan(undefined, Buffer.alloc(5 * 2 ** 20, "\n")), signal)).message,
    "exceeds maximum size",
  );
  assert.equal([requests, await validators.probe()], [[], []]);
  server.close();
  assert.equal(await validators.probe(), [`validator waf: connect ${socketPath}: ENOENT`]);
});

test("the file globs in spec.validators are shell patterns, and a malformed one is an error", () => {
  for (const [pattern, match, other] of [
    ["*.c", ".c", "a/b.c"],
    ["a?b", "a😀b", "a/b"],
    ["[^a-c]", "d", "b"],
    ["[\\]x]", "]", "\\"],
    ["\\*.", "*.", "*a"],
    ["{a,b}", "{a,b}", "a"],
  ]) {
    assert.equal([match, other].map(globMatcher(pattern)), [true, false], pattern);
  }
  const files = ["[", "[]", "[^]", "[a-]", "[z-a]", "a\\", "**/a", "/etc/haproxy/a"];
  const { problems } = assembleAndCheck({ ...EMPTY_CONFIG, spec: { validators: [{ name: "a", socketPath, files }] } });
  assert.is(problems.filter(({ field }) => field.startsWith("spec.validators[0].files")).length, files.length);
});

test.run();
