// runner: tier ci
/** An ejection outlasts a reload, and ends with the deployment that leaves too few other pods. */
import * as assert from "uvu/assert";
import { ingress } from "../harness/index.ts";
import { burst, down, served, untilDown } from "./ejections.ts";
import { type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [bad, good, spare] = await startApps("app", 3);
const site = (name: string, annotations = {}) => ingress(name, { [`${name}.test/`]: name }, {}, annotations);
let edits = 0;
const reloading = () => [
  serving("other", [good]),
  site("other", { "haproxy-haptic.org/affinity": "cookie", "haproxy-haptic.org/session-cookie-name": `c${++edits}` }),
];

async function eject(pod: LivePod): Promise<void> {
  await pod.deploy(serving("app", [bad, good]), site("app"));
  bad.refuse();
  await untilDown(pod, "app", [bad.name], () => burst(pod, "app.test"));
  await bad.recover();
}

/** The distinct outcomes of the requests that are sent without pause while `work` runs. */
async function outcomesDuring(pod: LivePod, work: () => Promise<unknown>): Promise<string[]> {
  const seen = new Set<string>();
  const state = { isRunning: true };
  const client = async () => {
    while (state.isRunning) for (const outcome of await served(pod, "app.test")) seen.add(outcome);
  };
  await Promise.all([client(), work().finally(() => (state.isRunning = false))]);
  return [...seen, ...(await served(pod, "app.test"))].filter((each, i, all) => all.indexOf(each) === i).toSorted();
}

podSuite("ejection and deployments", {}, (test) => {
  test("a backend pod that was ejected as unhealthy gets no requests while HAProxy reloads", async (pod) => {
    await eject(pod);
    // It would serve a request, but it passes no probe.
    bad.ignoresProbes = true;
    const outcomes = await outcomesDuring(pod, async () => {
      for (let round = 0; round < 2; round++) assert.is(await pod.deploy(...reloading()), "reload");
      assert.equal(await down(pod, "app"), [bad.name]);
    });
    assert.equal(outcomes, [good.name]);
    await pod.deploy(serving("app", [bad, spare]));
    assert.equal(await served(pod, "app.test"), [spare.name]);
  });

  test("a pod ejected as unhealthy gets traffic again once a runtime update makes it the only endpoint", async (pod) => {
    const outcomes = await outcomesDuring(pod, async () =>
      assert.is(await pod.deploy(serving("app", [bad])), "runtime"),
    );
    assert.equal(
      outcomes.filter((outcome) => outcome !== spare.name),
      [bad.name],
    );
  });

  test("a pod ejected as unhealthy gets traffic again once a reload makes it the only endpoint", async (pod) => {
    await eject(pod);
    assert.is(await pod.deploy(serving("app", [bad]), ...reloading()), "reload");
    assert.equal(await served(pod, "app.test"), [bad.name]);
  });
});
