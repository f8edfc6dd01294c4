/** Renders sets of objects with the bundled libraries, and compares them. */
import { compareVersions } from "../../../src/toolkit/comparison/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { clusterVersion as version } from "../../support/tier.ts";
import { withGatewayClass } from "../gateway/objects.ts";

const binary = testHaproxy(version);

export async function versionOf(nested, options = {}) {
  const objects = nested.flat(Infinity);
  const libraries = withGatewayClass({ version, ...options }).put(...objects);
  const { result } = await libraries.render();
  return { outcome: { result, isolated: [] }, extraContext: libraries.extraContext, objects };
}

export const compare = (before, after) => compareVersions(before, after, { binary, runLua: false });
