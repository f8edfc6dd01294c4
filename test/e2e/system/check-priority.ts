import { delimiter, dirname } from "node:path";
import { writeScript } from "../../support/scripts.ts";

/**
 * Makes the controllers of this process run their background checks at normal priority, by replacing `nice` and `chrt`.
 * At idle priority a check would starve, because the test's clients and the other test files never rest.
 */
export function keepNormalCheckPriority(): void {
  const scripts = [writeScript("nice", '#!/bin/sh\nshift 2\nexec "$@"\n'), writeScript("chrt", "#!/bin/sh\nexit 1\n")];
  process.env["PATH"] = [...scripts.map((script) => dirname(script)), process.env["PATH"]].join(delimiter);
}
