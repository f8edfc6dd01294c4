// runner: limit 900 s
// runner: seeds 10
/** After each random edit of three teams, requests get the backend, guard and certificate that the model predicts. */
import * as assert from "uvu/assert";
import { generator } from "../../support/random.ts";
import { isFullTier, scenarioSeeds, testSeed } from "../../support/tier.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { type LivePod, podSuite } from "../lifecycle/pod.ts";
import { Model } from "./model.ts";
import { SHARED } from "./objects.ts";
import { createWorld, editWorld, HOSTS, objectsOf } from "./teams.ts";

const EDITS = isFullTier ? 150 : 60;
const EDITS_PER_RESTART = 25;
const hosts = [...HOSTS, "preview.corp.test"];

async function observe(pod: LivePod, host: string) {
  const outcomes = await Promise.all(["/", "/admin"].map((path) => pod.outcome(host, { path })));
  const secure = await pod.get(host, { tls: true, path: "/admin" });
  // A listener without a certificate serves no routes.
  if (secure.outcome !== 404) assert.is(secure.outcome, outcomes[1], `${host} differs over HTTPS`);
  return [...outcomes, secure.certificate];
}

async function play(pod: LivePod, seed: number, start): Promise<void> {
  const world = createWorld();
  const model = new Model(world, hosts);
  const history: string[] = [];
  let libraries = start();
  let objects: object[] = [];
  for (const edit of editWorld(world, generator(seed)).take(EDITS)) {
    history.push(edit);
    // The harness of the last release cannot resume.
    if (history.length % EDITS_PER_RESTART === 0 && libraries.resumeFrom) {
      libraries = start().resumeFrom(await libraries.render());
      await pod.failOver();
    }
    libraries.remove(objects);
    objects = objectsOf(world);
    const rendered = await libraries.put(objects).render();
    await pod.apply(rendered);
    model.update();
    const context = `seed ${seed}, after:\n${history.join("\n")}`;
    for (const host of hosts)
      assert.equal(await observe(pod, host), model.predict(host), `${host} differs, ${context}`);
    const again = await libraries.render();
    for (const [path, text] of rendered.files)
      assert.is(again.files.get(path), text, `${path} is unstable, ${context}`);
  }
}

podSuite("three teams on one domain", SHARED, (test) => {
  for (const seed of scenarioSeeds().map((index) => testSeed(1) + index - 1))
    test(`requests agree with the model (seed ${seed})`, (pod, version) =>
      play(pod, seed, () => withGatewayClass({ ...SHARED, version })));

  if (isFullTier && scenarioSeeds().includes(1))
    test("the libraries of 0.4.0, which decide by age, do not", async (pod, version) => {
      const { importFrom, RELEASE_0_4 } = await import("../../support/last-release.ts");
      const released = await importFrom(RELEASE_0_4, "test/libraries/gateway/objects.ts");
      const failure = await play(pod, 1, () => released.withGatewayClass({ ...SHARED, version })).catch(String);
      assert.match(failure, /corp\.test differs, seed 1/);
    });
});
