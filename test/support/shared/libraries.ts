/** What every render of the bundled libraries needs. The files of a shared process load this folder once. */
import { loadOfflineApi } from "../../../src/toolkit/input/schemas.ts";
import { openCompileCache } from "../../../src/engine/templating/index.ts";

export const { schemas } = loadOfflineApi({});
export const cache = openCompileCache();
