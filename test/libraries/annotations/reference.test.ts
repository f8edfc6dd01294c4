/** The examples of the annotation reference, read from its pages. */
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { withBundledLibraries } from "../../../src/engine/config/index.ts";
import { ingress, service } from "../harness/index.ts";
import { allDialects, opaque, withTls } from "./fixtures.ts";

const root = resolve(import.meta.dirname, "../../..");
const { object } = withBundledLibraries(["haptic-annotations"]).libraries.find(
  (each) => each.object.metadata.name === "haptic-haptic-annotations",
);
/** Has the keys of every kind of credential. */
const [{ data }] = object.spec.validationTests["haptic-annotations-coverage"].fixtures.secrets;
const dependencies = [
  { ...opaque("shop-credentials", {}), data },
  opaque("shop-users", { alice: "$5$salt$Gcm6FsVtF/Qa77ZKD.iwsJlCVPY0XSMgLJL0Hnww/c1" }),
  ["web", "next", "error-pages", "auth", "shadow"].map((name) => service(name)),
];
const extraContext = {
  ssoAuth: { enabled: true, allowedIssuers: ["https://id.test"] },
  sharedCache: { enabled: true },
  annotations: { allowSnippets: true },
};

for (const page of globSync("docs/reference/annotations*.md", { cwd: root })) {
  test(`each example of ${page} changes the configuration and causes no Event`, async () => {
    const blocks = readFileSync(resolve(root, page), "utf8").matchAll(/^```yaml\n(annotations:.*?)^```$/gms);
    const examples = Array.from(blocks, ([, text]) => parse(text).annotations);
    assert.ok(examples.length >= 15);
    const live = allDialects({ extraContext }).put(...dependencies);
    const renderWith = async (annotations) => {
      const site = ingress("shop", { "shop.example.com/": "web" }, withTls, annotations);
      site.spec.rules[0].http.paths[0].pathType = "ImplementationSpecific";
      const main = ingress("main", { "shop.example.com/": "next" });
      main.spec.rules[0].http.paths[0].pathType = "ImplementationSpecific";
      if (Object.keys(annotations).some((key) => key.endsWith("/canary"))) live.put(main);
      else live.remove(main);
      const { events, files } = await live.put(site).render();
      return { events, text: [...files.values()].join("\n") };
    };
    const plain = await renderWith({});
    const problems: string[] = [];
    for (const annotations of examples) {
      const { events, text } = await renderWith(annotations);
      problems.push(...events.filter((event) => !plain.events.includes(event)));
      if (text === plain.text) problems.push(`no effect: ${Object.keys(annotations).join(", ")}`);
    }
    assert.equal(problems, []);
  });
}

test.run();
