/** kubectl prints the same output for the embedded API as for a real kube-apiserver. */
// runner: limit 900 s
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import type { EmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { kubernetesFolder } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { missingIsolatedPlane, type RealPlane, startIsolatedPlane } from "../kube/real-plane.ts";
import type { Command, Place } from "./command.ts";
import { commands } from "./commands.ts";
import { kubectl, watchDuring } from "./kubectl.ts";
import type { Outcome, Target } from "./kubectl.ts";
import { mask } from "./mask.ts";
import { Webhooks } from "./webhook-pair.ts";
import { withoutVersionSkew } from "./version-skew.ts";

const fixtures = join(import.meta.dirname, "fixtures");
const missing = missingIsolatedPlane();
/** Only the controllers that finish deletions. Others would add objects of their own. */
const CONTROLLERS = "namespace-controller,garbage-collector-controller";
const plane = missing === undefined ? await startIsolatedPlane("127.98.20.1", CONTROLLERS) : undefined;
// Skipped tests must not leave a folder behind.
const folder = plane === undefined ? "" : await mkdtemp(join(tmpdir(), "haptic-contract-"));

function target(name: string, prefix: readonly string[], kubeconfig: string): Target {
  const cache = join(folder, name);
  return {
    command: [...prefix, join(kubernetesFolder(), "kubectl"), "--cache-dir", cache],
    environment: { PATH: process.env["PATH"], HOME: folder, KUBECONFIG: kubeconfig },
  };
}

async function targets(api: EmbeddedApi, real: RealPlane): Promise<readonly [Target, Target]> {
  await mkdir(folder, { recursive: true });
  const kubeconfig = join(folder, "kubeconfig");
  await writeFile(kubeconfig, api.kubeconfig);
  return [target("embedded", [], kubeconfig), target("real", real.prefix, real.kubeconfig)];
}

/** One of the two servers, with its specific settings. */
interface Side {
  readonly target: Target;
  readonly place: Place;
}

function run({ target, place }: Side, command: Command): Promise<Outcome> {
  const to = command.editor === undefined ? target : edited(target, command.editor);
  const stdin = typeof command.stdin === "function" ? command.stdin(place) : command.stdin;
  return command.during === undefined
    ? kubectl(to, command.line, fixtures, stdin)
    : watchDuring(to, command.line, fixtures, command.during);
}

const edited = (target: Target, editor: string): Target => ({
  ...target,
  environment: { ...target.environment, KUBE_EDITOR: join(fixtures, editor) },
});

/** Repeats `until.line` until its output has the expected words. After 30 s it gives up, and later commands fail. */
async function untilActing({ target }: Side, until: NonNullable<Command["until"]>): Promise<void> {
  const end = Date.now() + scaled(30_000);
  while (Date.now() < end) {
    const { stdout, stderr } = await kubectl(target, until.line, fixtures, until.stdin);
    if (until.words.every((word) => `${stdout}${stderr}`.includes(word))) return;
    await sleep(100);
  }
}

/** Waits until the response at `path` contains `word`. After 30 s it gives up, and the command shows the difference. */
async function untilPublished(to: Target, { path, word }: NonNullable<Command["published"]>): Promise<void> {
  const end = Date.now() + scaled(30_000);
  while (Date.now() < end) {
    const answer = await kubectl(to, `get --raw ${path}`, fixtures);
    if (answer.code === 0 && answer.stdout.includes(word)) return;
    await sleep(100);
  }
}

/** Formats the exit code, stdout and stderr as one text for a readable diff. */
function shown(outcome: Outcome, command: Command): string {
  const lines = (text: string): string => {
    const masked = withoutVersionSkew(mask(text));
    return command.unordered === true ? masked.split("\n").toSorted().join("\n") : masked;
  };
  return `exit ${outcome.code}\n${lines(outcome.stdout)}--- errors\n${lines(outcome.stderr)}`;
}

const test = needing(suite("kubectl contract"), missing);
let api: EmbeddedApi | undefined;
let pair: readonly [Side, Side] | undefined;
let webhooks: Webhooks | undefined;

test.before(async () => {
  api = await startEmbeddedApi({ host: "127.98.21.1" });
  const [embedded, real] = await targets(api, plane);
  webhooks = await Webhooks.start(folder, plane);
  pair = [
    { target: embedded, place: webhooks.here },
    { target: real, place: webhooks.there },
  ];
});

test.after(async () => {
  webhooks?.stop();
  await api?.close();
  await plane.close();
  await rm(folder, { recursive: true, force: true });
});

for (const [i, command] of commands.entries()) {
  test(`${i + 1}: kubectl ${command.line} prints the same on the embedded and a real API server`, async () => {
    assert.ok(pair);
    const { published, until } = command;
    if (published !== undefined) await Promise.all(pair.map(({ target: to }) => untilPublished(to, published)));
    const [embedded, real] = await Promise.all(pair.map((side) => run(side, command)));
    if (until !== undefined) await Promise.all(pair.map((side) => untilActing(side, until)));
    assert.ok(embedded && real);
    assert.fixture(shown(embedded, command), shown(real, command));
  });
}

test.run();
