/** The Helm values in docs/guides/coraza.md. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";

export const recipePage = readFileSync(new URL("../../../docs/guides/coraza.md", import.meta.url), "utf8");

export const recipeValues = parse(/^```yaml\n(.*?)^```$/ms.exec(recipePage)[1]);
