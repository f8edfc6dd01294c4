// runner: tier ci
/** A user's own step hooks: the manual's example, and the errors for mistakes. */
import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, onBothApis, site, withEdge } from "../routes/site.ts";

const guide = readFileSync(new URL("../../../docs/guides/add-an-annotation.md", import.meta.url), "utf8");
const { templatingSettings, templateSnippets } = parse(/^# my-steps\.yaml\n(.*?)^```/ms.exec(guide)[1]).spec;
const internal = (name, annotations) =>
  site(name, annotations).map((each) =>
    annotated(each, { ...each.metadata.annotations, "example.com/internal": "true" }),
  );

const objects = [
  workload(await startBackend("web")),
  internal("alone"),
  internal("rewritten", { "path-rewrite": "/new", "cors-enable": true }),
  site("other", { hsts: true }),
];

trafficSuite(
  "the manual's step hook",
  (version) => {
    const snippets = Object.fromEntries(Object.entries(templateSnippets).map(([name, each]) => [name, each.template]));
    return withEdge({ version, snippets, extraContext: templatingSettings.extraContext }).put(...objects);
  },
  (suite) =>
    onBothApis(suite)(
      "a custom snippet's IP allow list and response header apply, even with a rewrite and CORS",
      async (get) => {
        for (const name of ["alone", "rewritten"]) {
          const { outcome, headers } = await get(name, { from: "127.0.1.1" });
          assert.equal([outcome, headers["x-robots-tag"]], ["web", "none"]);
          assert.is((await get(name, { from: "127.0.2.1" })).outcome, 403);
        }
        assert.is((await get("other", { from: "127.0.2.1" })).outcome, "web");
      },
    ),
);

const failureOf = (libraries) => libraries.render().then(() => "", String);

test("a custom snippet that passes invalid arguments to the template function Filter fails the render with its line number", async () => {
  const mistakes = [
    ['{{ Filter("allow", "10.0.0.0/8") }}', "route step allow, list, must be an id from AddressList"],
    ['{{ Filter("basic_auth", "users", "Staff") }}', "must be an id from PasswordList"],
    ['{{ Filter("respond") }}', "status, must be a whole number"],
    ['{{ Filter("request_id", "X-ID", "yes") }}', "must be true or false"],
    ['{{ Filter("set_request_header", "X Team", "a") }}', "must be a header name"],
    ['{{ Filter("set_response_header", "X-Team", "a\\nb") }}', "must be one line"],
    ['{{ Filter("deny", "", "") }}', "got 2 fields"],
    ["http-request deny", 'unexpected text "http-request"'],
  ];
  // Each mistake is a branch of one hook, because compiling the libraries takes longer than rendering.
  const lines = mistakes.map(([text], index) => `{% if s["hsts-max-age"] == ${index + 1} %}${text}{% end %}`);
  const hook = ['{% import "util-route-filters" for Filter %}', ...lines].join("\n");
  const libraries = withEdge({ snippets: { "annotation-policy-250-own": hook } }).put(service("web"));
  for (const [index, [, message]] of mistakes.entries()) {
    for (const object of site("own", { "hsts-max-age": index + 1 })) {
      const failure = await failureOf(libraries.put(object));
      libraries.remove(object);
      assert.match(failure, message);
      assert.match(failure, `annotation-policy-250-own:${index + 2}:`);
    }
  }
});

test("a snippet that serves a certificate from a missing Secret fails the render with the Secret's name", async () => {
  const hook = `{%- import "util-certificates" for LoadCertificate -%}
    {%- import "util-serve-certificate" for ServeCertificate -%}
    {%- _ = ServeCertificate("certificates.list", LoadCertificate("default", "absent"), "a.test", "", "0") -%}`;
  const libraries = withEdge({ snippets: { "annotation-policy-250-own": hook } });
  const failure = await failureOf(libraries.put(service("web"), site("own", { hsts: true })[0]));
  assert.match(failure, 'Secret "absent" does not exist');
  assert.match(failure, "annotation-policy-250-own:3:");
});

test.run();
