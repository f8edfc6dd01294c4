// runner: tier full
// runner: limit 400 s
/** Tokens that several threads verify at once. Each is new, because HAProxy remembers a verified one. */
import * as assert from "uvu/assert";
import { featureNamed, placementsOf } from "./features.ts";
import { featureSuite, sendTo, sitesOf } from "./routes.ts";

const [site] = sitesOf(placementsOf([featureNamed("rate limit by consumer")], "Ingress"));

featureSuite("concurrent tokens", [site], (test) => {
  test("all requests with a valid JWT get 200 when 32 clients send them concurrently", async (context) => {
    const client = async () => {
      const statuses = [];
      for (let i = 0; i < 100; i++) statuses.push((await sendTo(context, site)).status);
      return statuses.filter((status) => status !== 200);
    };
    assert.equal((await Promise.all(Array.from({ length: 32 }, client))).flat(), []);
  });
});
