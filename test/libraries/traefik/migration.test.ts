// runner: tier full
/** With the values that migrate-check suggests for Traefik's flags, HAPTIC answers as that Traefik does. */
import assert from "node:assert/strict";
import { Folder } from "../../e2e/cli/harness.ts";
import { startBackend, workload } from "../harness/index.ts";
import { check, contextOf } from "../migration/controller.ts";
import { installation, routes, SITE_FLAGS } from "../migration/traefik-installation.ts";
import { differentialSuite } from "./differential.ts";
import { ingressRoute, rule } from "./objects.ts";

const middlewares = [{ namespace: "kube-system", name: "office" }];
const forgotten = ingressRoute("reports", [
  rule("Host(`shop.test`) && (Path(`/sales`) || PathRegexp(`^/r/[0-9]+`))", "web", { middlewares }),
]);
const folder = new Folder().write({
  "routes.json": JSON.stringify({ apiVersion: "v1", kind: "List", items: routes }),
  "forgotten.json": JSON.stringify(forgotten),
});
process.on("exit", () => folder.remove());

const compare = ({ traefik, proxy }, file) =>
  folder.haptic([
    "migrate-check",
    "-f",
    file,
    "--compare",
    `${traefik.address}:8080:8443`,
    `${proxy.address}:8080:8443`,
  ]);

const extraContext = contextOf(await check([installation, routes]));
const site = {
  objects: [workload(await startBackend("web")), routes],
  traefikOnly: [forgotten],
  flags: SITE_FLAGS,
  extraContext,
  settings: extraContext.traefik,
};

differentialSuite("suggested values", site, (test) => {
  test("the entry points redirect and run their middlewares", async ({ same }) => {
    const answers = await same(
      ["shop.test/", "shop.test/admin"],
      ({ status, headers }) => `${status} ${headers["x-frame-options"]}`,
    );
    assert.deepEqual(answers.slice(0, 2), ["301 undefined", "200 DENY"]);
  });

  test("responses get no Server header", ({ same }) => same(["shop.test/"], ({ headers }) => headers.server));

  test("--compare finds no difference", async (proxies) => {
    const { out, err } = await compare(proxies, "routes.json");
    assert.match(out + err, /^Compared (\d+) requests: \1 same/);
  });

  test("--compare requests each alternative of an IngressRoute's rule", async (proxies) => {
    const { code, out, err } = await compare(proxies, "forgotten.json");
    assert.equal(code, 1, err);
    assert.match(out, /GET https:\/\/shop.test\/sales: 403 -> 200 \(IngressRoute default\/reports\)/);
    assert.match(out, /GET https:\/\/shop.test\/r\/\d+: 403 -> 200/);
  });
});
