/** Tests how `haptic dev` reports the log lines of its processes. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ConsoleReporter } from "../../../../../src/toolkit/devcluster/console/reporter.ts";

function site(options = {}): {
  readonly reporter: ConsoleReporter;
  readonly told: string[];
  readonly logs: (entry: object) => void;
} {
  const told: string[] = [];
  const reporter = new ConsoleReporter({
    controllers: 1,
    sink: { line: (text) => told.push(text) },
    now: () => 0,
    verbose: false,
    ...options,
  });
  return { reporter, told, logs: (entry) => reporter.output("controller", JSON.stringify(entry)) };
}

const fault = { event: "fault.raised", object: "Pod default/p", reason: "ApplyFailed" };

const deployed = { event: "change.deployed", pods: 1, total_ms: 8, modes: ["runtime"] };

test("haptic dev prints the changes after its start, with the controller's objects and outcome", () => {
  const { reporter, told, logs } = site();
  const initial = { correlation_id: "1", objects: ["Ingress default/one"] };
  logs({ ...initial, event: "reconcile.completed" });
  reporter.markLive();
  logs({ ...deployed, ...initial });
  logs({ ...deployed, objects: [], reasons: ["pods_changed"] });
  logs({ ...deployed, correlation_id: "2", objects: ["Ingress default/two"] });
  const batch = { correlation_id: "3", objects: ["Secret a/tls", "Ingress a/a"], more_objects: 2 };
  logs({ ...batch, event: "reconcile.completed", modes: ["scheduled"] });
  logs({ ...deployed, ...batch, pods: 2, total_ms: 4_000.4, modes: ["reload"], batch: true });
  assert.equal(told, [
    "Ingress default/two: deployed on 1 pod after 8.0 ms, no reload",
    "Secret a/tls, Ingress a/a and 2 more: deploying, reload pending",
    "Secret a/tls, Ingress a/a and 2 more: deployed on 2 pods after 4000 ms, with a reload for this or another change in its batch",
  ]);
});

test("haptic dev names an edited library and counts its tests, but forgets an edit that was rejected", () => {
  let now = 0;
  const { reporter, told, logs } = site({ now: () => now });
  reporter.markLive();
  reporter.configChanged("HAProxyTemplateConfig a/main");
  logs({ event: "fault.raised", object: "HAProxyTemplateConfig a/main", reason: "ConfigInvalid" });
  now = 1_000;
  reporter.configChanged("HAProxyTemplateLibrary a/base");
  now = 3_000;
  logs({ ...deployed, objects: ["Service a/a"] });
  logs({ ...deployed, objects: [], reasons: ["configuration"], modes: ["reload"] });
  assert.equal(told.slice(1), [
    "Service a/a: deployed on 1 pod after 8.0 ms, no reload",
    "HAProxyTemplateLibrary a/base: deployed on 1 pod after 2000 ms, with a reload",
  ]);
});

test("haptic dev times a configuration from its last edit, if that replaced one that was still being tested", () => {
  let now = 0;
  const { reporter, told, logs } = site({ now: () => now });
  reporter.markLive();
  reporter.configChanged("HAProxyTemplateConfig a/main");
  now = 12_000;
  reporter.configChanged("HAProxyTemplateConfig a/main");
  now = 15_000;
  logs({ ...deployed, objects: [], reasons: ["configuration"] });
  assert.equal(told, ["HAProxyTemplateConfig a/main: deployed on 1 pod after 3000 ms, no reload"]);
});

test("haptic dev records the reason for an HAProxy reload, whether the controller or the HAProxy pod started the reload", () => {
  const { reporter, logs } = site();
  logs({ event: "pod.applied", pod: "p", plan: "1", mode: "scheduled", reasons: ["global changed"] });
  logs({ event: "pod.reloaded", pod: "p", plan: "1", mode: "reload", reasons: ["the worker differs"] });
  logs({ event: "reconcile.completed", reasons: ["configuration"] });
  assert.equal([...reporter.reloadReasons], ["global changed", "the worker differs"]);
});

test("haptic dev prints HAProxy's rejection of a configuration once, although the agent repeats the error", () => {
  const { told, logs } = site();
  logs({ event: "pod.apply_rejected", pod: "p", message: "reload: [ALERT] no" });
  logs({ ...fault, message: "reload: [ALERT] no" });
  logs({ ...fault, message: "known_bad: HAProxy rejected these files at noon: [ALERT] no" });
  assert.equal(told, ["fault: Pod default/p: ApplyFailed: reload: [ALERT] no"]);
  logs({ ...fault, message: "reload: [ALERT] something else" });
  logs({ ...fault, event: "fault.resolved" });
  assert.equal(told.slice(1), [
    "fault: Pod default/p: ApplyFailed: reload: [ALERT] something else",
    "resolved: Pod default/p: ApplyFailed",
  ]);
  logs({ ...fault, message: "known_bad: HAProxy rejected these files at noon: [ALERT] no" });
  assert.is(told.length, 4, "after it was mended it is news");
});

test("haptic dev prints HAProxy's parse error, but omits generic lines such as 'Fatal errors found'", () => {
  const { reporter, told } = site();
  for (const line of [
    "[NOTICE]   (1) : haproxy version is 3.4.7",
    "[ALERT]    (1) : config : parsing [haproxy.cfg:10]: unknown keyword",
    "[ALERT]    (1) : config : Error(s) found in configuration file : haproxy.cfg",
    "[ALERT]    (1) : config : Fatal errors found in configuration.",
  ]) {
    reporter.output("haproxy-1/haproxy", line);
  }
  assert.equal(told, ["haproxy-1/haproxy: [ALERT]    (1) : config : parsing [haproxy.cfg:10]: unknown keyword"]);
});

test("haptic dev prints requests and failed connections only with --access-log, and no other output with them", () => {
  const request = '{"path": "/", "status": 503, "termination": "SC"}';
  const handshake = "127.0.0.1:41234 [02/Mar/2026:09:14:07.311] https/1: SSL handshake failure";
  const text = '127.0.0.1 - - [02/Mar/2026:09:14:07 +0000] "GET / HTTP/1.1" 200 12';
  const messages = ["[NOTICE]   (1) : Loading success.", "Proxy http stopped.", "Server web/pod-1 is DOWN"];
  const lua = ["[warning] 060/091407 (7) : a task's text", "Lua function 'a': [state-id 0] runtime error: a.lua:1"];
  const reload = "[NOTICE]   (1) : New worker (8) forked";
  const lines = [...lua, request, "a request's text from Lua", ...messages, handshake, reload, text, ...lua];
  const print = (options) => {
    const { reporter, told, logs } = site(options);
    for (const line of lines) reporter.output("haproxy-1/haproxy", line);
    reporter.output("haproxy-1/agent", '{"level":30,"msg":"Applied"}');
    logs({ level: 30, event: "reconcile.completed" });
    return told;
  };
  assert.equal(print({}), []);
  assert.equal(
    print({ accessLog: true }),
    [request, handshake, text].map((line) => `haproxy-1/haproxy: ${line}`),
  );
});

test.run();
