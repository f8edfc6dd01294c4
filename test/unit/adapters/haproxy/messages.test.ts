// runner: tier ci
// runner: needs haproxy
/** The messages of a real HAProxy about lines that hold a credential. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createChecker, createSpawner, summarizeRejection } from "../../../../src/adapters/haproxy/index.ts";
import { cutBlocks, planFile } from "../../../../src/engine/plan/index.ts";
import { testHaproxy } from "../../../support/parts.ts";

const spawner = createSpawner();
const checker = createChecker({ binary: testHaproxy(process.env["HAPTIC_TEST_HAPROXY"] ?? "3.4"), spawner });
const HEAD = `defaults
  mode http
  timeout client 1s
  timeout server 1s
  timeout connect 1s
frontend f
  bind 127.0.0.1:8080
  default_backend shop_web_80
backend shop_web_80
`;
const check = (line) =>
  checker.check([planFile("haproxy.cfg", "config", cutBlocks(`${HEAD}  ${line}\n`))], new AbortController().signal);

const LINES = String.raw`
http-request set-header Authorization Bearer SECRET
http-request SECRET A b
SECRET a b
http-request set-header A "SECRET
http-request set-header A %[SECRET]
http-request set-header A %[str(SECRET),lowr]
http-request set-header A %[str(a),SECRET]
http-request set-header A %SECRET
http-request set-header A %[str(SECRET]
http-request set-header A b if SECRET
http-request set-header A b if { SECRET }
http-request set-header A b if { src SECRET }
http-request set-header A b if { path -m SECRET a }
http-request set-header A b if { path -m reg (SECRET }
http-request set-header A b if { path -f /SECRET }
http-request set-header A b "it's SECRET"
http-request set-header A b "a' SECRET 'b"
http-request set-header A \xSECRET
http-request set-header A "${"$"}{SECRET"
http-request return status 200 SECRET
http-request return status 200 content-type text/plain file SECRET
http-request redirect SECRET
http-request set-var(SECRET) str(a)
http-request set-var(txn.a) str(a),aes_gcm_dec(128,SECRET!,b,c)
http-request set-var(txn.a) str(a),hmac(SECRET,a)
http-request set-var(txn.a) str(a),map(SECRET)
http-request set-var(txn.a) int(SECRET)
http-request auth realm a if !{ http_auth(SECRET) }
http-request replace-path (SECRET b
http-request lua.SECRET
http-request use-service SECRET
http-request track-sc0 src table SECRET
server a SECRET:x
server a 1.2.3.4:80 SECRET
server a 1.2.3.4:80 ssl crt SECRET
server a 1.2.3.4:80 ssl ca-file SECRET
server a 1.2.3.4:80 ssl verify none ciphers SECRET
server a 1.2.3.4:80 track SECRET
server a 1.2.3.4:80 resolvers SECRET
server SECRET! 1.2.3.4:80
timeout SECRET 5s
option SECRET
stats SECRET
errorfile 503 SECRET
retries 3 SECRET
acl a SECRET
acl SECRET! path /
use-server SECRET if TRUE
http-check expect SECRET
http-check send hdr A SECRET x
stick-table type SECRET
filter SECRET
compression algo SECRET
mode SECRET
bind :1 SECRET
retry-on SECRET
source SECRET:x
default_backend SECRET
use_backend SECRET`
  .trim()
  .split("\n");

test.after(async () => {
  await checker.close();
  await spawner.close();
});

const TOKENS = ["eyJhbGci.Zq7x-41_k", "correct-horse-battery", "Zq7+k/Wm9=", "804261"];

test("a reported HAProxy error never reveals a password or token from the rejected line", async () => {
  let quoting = 0;
  for (const [index, line] of LINES.entries()) {
    for (const secret of ["marmalade", TOKENS[index % TOKENS.length]]) {
      const verdict = await check(line.replaceAll("SECRET", secret));
      if (verdict.unmasked().includes(secret)) quoting++;
      const reported = JSON.stringify({ ...verdict, tookMs: 0, costMs: 0 });
      for (const part of secret.match(/\w{3,}/g)) assert.not.match(reported, part, `${line}: ${verdict.message}`);
      assert.is(summarizeRejection(verdict.message).message, verdict.message, "masking twice changes nothing");
    }
  }
  assert.ok(quoting > LINES.length * 1.5, `HAProxy repeated only ${quoting} of them`);
});

test("a quoted multi-word argument is masked whole in an HAProxy error, even if it contains keywords", async () => {
  const { message } = await check('http-request set-header A b "never check the backup"');
  assert.match(
    message,
    "'http-request set-header' expects either 'if' or 'unless' followed by a condition but found '***'.",
  );
});

test("a misspelled keyword is shown with HAProxy's suggestion, and without the list of all keywords", async () => {
  for (const [line, expected] of [
    ["http-request set-heder A b", "expects a known keyword, but got 'set-heder'. Did you mean 'set-header'"],
    ["server a 10.0.0.1:80 chek", "unknown keyword 'chek'; did you mean 'check'"],
    ["option forwardfo", "unknown option 'forwardfo'; did you mean 'forwardfor'"],
    ["retries 3 4", "'retries' cannot handle unexpected argument"],
    ["timeout sever 5s", "'client-fin' and 'server-fin' (got 'sever')"],
    ["http-request set-header A %[str(a),lowr]", "unknown converter 'lowr'"],
    ["filter compresion", "unknown keyword 'compresion'."],
    ['http-request set-header A "b', "unmatched quote at position 29: 'http-request ***'"],
  ]) {
    const { message } = await check(line);
    assert.match(message, expected);
    assert.match(message, "[/etc/haproxy/haproxy.cfg:10]");
    assert.ok(message.length < 320, message);
  }
});

test("a possible password that resembles a keyword, such as admin1, is masked in an HAProxy error", async () => {
  for (const word of ["admin1", "Backup", "s3rver"]) assert.match((await check(`retries 3 ${word}`)).message, "'***'");
});

test.run();
