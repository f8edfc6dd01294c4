import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseProcesses, parseReloadVerdict } from "../../../../src/adapters/haproxy/runtime/master.ts";

test("a reload counts as successful only if the master CLI answers Success=1 without an alert about the configuration", () => {
  assert.equal(parseReloadVerdict("Success=1\n--\n[NOTICE]   (1) : Loading success.\n\n"), {
    ok: true,
    hasNewWorker: true,
    hasConfigAlert: false,
    hasAlert: false,
    output: "[NOTICE]   (1) : Loading success.",
  });
  assert.is(parseReloadVerdict("Success=0\n--\n[ALERT]    (2) : config : unknown keyword\n").ok, false);
  assert.is(parseReloadVerdict("Success=1\n--\n[ALERT]    (2) : config : invalid character '/'\n").ok, false);
  assert.is(parseReloadVerdict("Success=1\n--\n[WARNING]  (2) : deprecated\n").ok, true);
  assert.throws(() => parseReloadVerdict("Unknown command"), /could not be read/);
});

test("an alert about sockets or resources is no verdict on the configuration", () => {
  const verdictOf = (status: number, alert: string) => {
    const { ok, hasConfigAlert } = parseReloadVerdict(
      `Success=${status}\n--\n[WARNING]  (2) : config : deprecated\n[ALERT]    (2) : ${alert}\n`,
    );
    return [ok, hasConfigAlert];
  };
  assert.equal(verdictOf(1, "Failed to get the sockets from the old process!"), [true, false]);
  assert.equal(verdictOf(0, "[haproxy.main()] Cannot fork."), [false, false]);
  assert.equal(verdictOf(0, "Binding [haproxy.cfg:12] for frontend http: cannot bind socket"), [false, true]);
});

test("'show proc' output after a failed reload is parsed as a master and one old worker", () => {
  const text = `#<PID>          <type>          <reloads>       <uptime>        <version>
27576           master          1 [failed: 1]   0d00h00m10s     3.4.7-1
# workers
# old workers
28022           worker          1               0d00h00m01s     3.4.7-1
`;
  assert.equal(parseProcesses(text), [
    { pid: 27576, type: "master", reloads: 1, version: "3.4.7-1" },
    { pid: 28022, type: "old-worker", reloads: 1, version: "3.4.7-1" },
  ]);
});

test.run();
