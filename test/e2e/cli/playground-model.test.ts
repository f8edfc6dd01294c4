// runner: tier full
// runner: needs haproxy
// The playground's problems, requests and reloads come from one model of the cluster.
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { evaluateFiles, fetchWorkspaces, sendForm, startPlayground } from "../../browser/playground.ts";
import { ingress } from "../../libraries/harness/objects.ts";

let playground, config;

test.before(async () => {
  playground = await startPlayground();
  const [{ name, text }] = (await fetchWorkspaces(playground.url))[0].files;
  config = { name, text: text.replace(/ {2}validationTests:[^]*/, "") };
});
test.after(() => playground.stop());

const service = (name) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ name: "http", port: 80 }] },
});
const PARTS = {
  service: service("web"),
  otherService: service("api"),
  emptySlice: {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name: "web-1", labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    endpoints: [],
  },
  invalidSecret: { apiVersion: "v1", kind: "Secret", metadata: { name: "shop-tls" }, stringData: { a: "b" } },
};
const tls = [{ hosts: ["shop.test"], secretName: "shop-tls" }];
const shop = ingress("shop", { "shop.test/": "web" }, { ingressClassName: "haptic", tls });

const toFiles = (names) => [
  config,
  ...[shop, ...names.map((name) => PARTS[name])].map((object, index) => ({
    name: `${index}.json`,
    text: JSON.stringify(object),
  })),
];

/** Follows the manual's table of assumptions. */
function predict(names) {
  const lacksService = !names.includes("service") && names.includes("otherService");
  return { lacksService, status: lacksService || names.includes("emptySlice") ? 503 : 200 };
}

test("after objects are added and deleted, all panels agree, and marking changes no output", async () => {
  const deletions = [["service"], [], ["emptySlice"], [], ["invalidSecret"], []];
  const generated = await fc.sample(fc.subarray(Object.keys(PARTS)), { seed: 13, numRuns: 6 });
  let deployed;
  for (const names of [...deletions, ...generated]) {
    const files = toFiles(names);
    const label = `from [${deployed?.names}] to [${names}]`;
    const edited = await evaluateFiles(playground.url, files, deployed?.files, 2);
    const marked = await evaluateFiles(playground.url, files, files, 2);
    assert.equal(edited.rendered, marked.rendered, label);
    assert.is(marked.compared.verdict, "noop", label);

    const { lacksService, status } = predict(names);
    const problems = edited.rendered.problems.map(({ text }) => text).join("\n");
    assert.is(/Service.*web/.test(problems), lacksService, `${label}: ${problems}`);
    assert.is(problems.includes("shop-tls"), names.includes("invalidSecret"), `${label}: ${problems}`);
    const { summary, trace } = await sendForm(playground.url, files, { url: "http://shop.test/" }, 1);
    assert.match(summary, `${status} from`, `${label}: ${summary}`);
    assert.is(/valid certificate in .*shop-tls/.test(trace), !names.includes("invalidSecret"), `${label}: ${trace}`);

    const outputs = JSON.stringify(marked.rendered.outputs);
    if (deployed !== undefined) assert.is(edited.compared.verdict === "noop", outputs === deployed.outputs, label);
    deployed = { names, files, outputs };
  }
});

test("a Service that no route uses changes no stand-in", async () => {
  const { compared } = await evaluateFiles(playground.url, toFiles(["service", "otherService"]), toFiles(["service"]));
  assert.is(compared.verdict, "noop", compared.details);
});

test.run();
