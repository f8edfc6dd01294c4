// runner: limit 900 s
// runner: seeds 3
/**
 * After each random edit of three teams, requests get the backend, guard and handshake that the model predicts. An edit
 * that takes another team's requests or changes its handshake was warned of.
 *
 * Here, three teams create, rename, break, repair and delete objects on one domain, and the renderer restarts from its
 * files. They also change TLS settings and passthrough, and their certificates between ECDSA, RSA and expired.
 * `model.ts` follows the reference and `tls-model.ts` the TLS table. Requests and handshakes with a running HAProxy
 * must agree after each edit. An Ingress, route or ListenerSet that takes another team's requests or changes its
 * handshake must have had a warning from the webhook. CI runs one seed, and the full tier three new ones. It also
 * requires that the libraries of 0.4.0 and 0.5.0 fail with seed 1.
 */
import { isDeepStrictEqual } from "node:util";
import * as assert from "uvu/assert";
import { generator, sampleOf } from "../../support/random.ts";
import { isFullTier, scenarioSeeds } from "../../support/tier.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { httpsListenerSet } from "../gateway/shared-objects.ts";
import { type LivePod, podSuite } from "../lifecycle/pod.ts";
import { CLIENT, DAY_MS, WEAK_CLIENT } from "./certificates.ts";
import { Model, type Prediction } from "./model.ts";
import { SHARED, TEAMS } from "./objects.ts";
import { createWorld, editWorld, GATEWAYS, HOSTS, objectsOf } from "./teams.ts";
import { PATHS, WILDCARD } from "./world.ts";

const EDITS = isFullTier ? 150 : 60;
const EDITS_PER_RESTART = 25;
const EDITS_PER_LISTENER_SET = 10;
const UNNAMED = "preview.corp.test";
const hosts = [...HOSTS, UNNAMED];
const OUTCOMES = { 308: "redirect", 403: "refused", 421: "refused" };

async function observe(pod: LivePod, host: string) {
  const ask = (tls) => Promise.all(PATHS.map((path) => pod.get(host, { path, ...(tls && { tls }) })));
  const outcomesOf = (responses) => responses.map(({ outcome }) => OUTCOMES[outcome] ?? outcome);
  const [plain, secure] = await Promise.all([ask(false), ask(CLIENT)]);
  const weak = await pod.outcome(host, { tls: WEAK_CLIENT }).catch(() => "rejected");
  const limitsCiphers = weak === (isAwsLc ? 503 : "rejected");
  return { http: outcomesOf(plain), https: outcomesOf(secure), certificate: secure[0].certificate, limitsCiphers };
}

type State = Awaited<ReturnType<typeof observe>> & { readonly predicted: Prediction };

/** What a team's edit did to the other teams on a host: "requests", "handshake" or nothing. */
function harmOf(team: string, host: string, before: State, after: State): string | undefined {
  const answers = ({ predicted }: State) => [...predicted.http, ...predicted.https];
  const [was, is] = [before, after].map(({ http, https }) => [...http, ...https]);
  const isOthers = (answer) => answer.team !== undefined && answer.team !== team;
  const isTaken = (answer, at) => answers(after)[at].team !== answer.team || was[at] !== is[at];
  if (answers(before).some((answer, at) => isOthers(answer) && !answer.yields && isTaken(answer, at))) {
    return "requests";
  }
  const staysServed = before.predicted.https.some(
    (answer, at) =>
      isOthers(answer) && after.predicted.https[at].team === answer.team && (!answer.yields || host === UNNAMED),
  );
  const isSame = before.certificate === after.certificate && before.limitsCiphers === after.limitsCiphers;
  return staysServed && !isSame ? "handshake" : undefined;
}

/** Returns the kinds of harm that were warned of. */
async function play(pod: LivePod, seed: number, start): Promise<Set<string>> {
  const world = createWorld();
  const model = new Model(world, hosts);
  const history: string[] = [];
  const context = () => `seed ${seed}, after:\n${history.join("\n")}`;
  const harms = new Set<string>();
  const random = generator(seed);
  const begin = () => start({ wallClock: () => Date.now() + (world.isLate ? 2 * DAY_MS : 0) });
  let libraries = begin();
  let objects: object[] = [];
  let states: State[] = [];

  async function change(next: object[]) {
    const isNew = (object) => !objects.some((each) => isDeepStrictEqual(each, object));
    const edited = next.find((each) => /^(Ingress|HTTPRoute|ListenerSet)$/.test(each.kind) && isNew(each));
    // The harness of an earlier release has no webhook.
    const [decision] = (edited && states.length > 0 && (await libraries.review?.(edited))) || [];
    const rendered = await libraries.remove(objects).put(next).render();
    await pod.apply(rendered);
    model.update();
    const before = states;
    objects = next;
    states = await Promise.all(
      hosts.map(async (host) => ({ ...(await observe(pod, host)), predicted: model.predict(host) })),
    );
    for (const [at, host] of hosts.entries()) {
      const harm = decision?.result === "allowed" && harmOf(edited.metadata.namespace, host, before[at], states[at]);
      if (!harm) continue;
      const names = (text) => text.startsWith("Takeover: ") && (text.includes(host) || text.includes(WILDCARD));
      assert.ok(decision.warnings.some(names), `no warning of the ${harm} of ${host}, ${context()}`);
      harms.add(harm);
    }
    return rendered;
  }

  for (const edit of editWorld(world, random).take(EDITS)) {
    history.push(edit);
    // The harness of 0.4.0 cannot resume.
    if (history.length % EDITS_PER_RESTART === 0 && libraries.resumeFrom) {
      libraries = begin()
        .resumeFrom(await libraries.render())
        .put(objects);
      await pod.failOver();
    }
    const rendered = await change(objectsOf(world));
    for (const [at, { predicted, ...observed }] of states.entries()) {
      const [http, https] = [predicted.http, predicted.https].map((answers) => answers.map(({ outcome }) => outcome));
      const expected = model.predictsTls ? { ...predicted, http, https } : { ...observed, http };
      assert.equal(observed, expected, `${hosts[at]} differs, ${context()}`);
    }
    const again = await libraries.render();
    for (const [path, text] of rendered.files) {
      assert.is(again.files.get(path), text, `${path} is unstable, ${context()}`);
    }

    // The model has no ListenerSets, so each is removed again.
    if (history.length % EDITS_PER_LISTENER_SET === 0) {
      const [team, host, gateway] = [TEAMS, HOSTS, GATEWAYS].map((choices) => sampleOf(random, choices, 1)[0]);
      history[history.length - 1] += `\nadd and remove a ListenerSet of ${team} for ${host} on ${gateway}`;
      await change([...objects, httpsListenerSet(`${team}/tls`, host, { name: gateway, namespace: "infra" })]);
      await change(objects.slice(0, -1));
    }
  }
  return harms;
}

podSuite("three teams on one domain", SHARED, (test) => {
  for (const seed of scenarioSeeds()) {
    test(`requests agree with the model (seed ${seed})`, async (pod, version) => {
      const harms = await play(pod, seed, (options) => withGatewayClass({ ...SHARED, ...options, version }));
      if (seed === 1) assert.equal([...harms].sort(), ["handshake", "requests"]);
    });
  }

  if (isFullTier && scenarioSeeds().includes(1)) {
    test("the libraries of 0.4.0 and 0.5.0 do not", async (pod, version) => {
      const { importFrom } = await import("../../support/last-release.ts");
      for (const release of ["0.4.0", "0.5.0"] as const) {
        const released = await importFrom(release, "test/libraries/gateway/objects.ts");
        const start = (options) => released.withGatewayClass({ ...SHARED, ...options, version });
        assert.match(await play(pod, 1, start).catch(String), /corp\.test differs, seed 1/);
      }
    });
  }
});
