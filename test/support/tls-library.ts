/** The TLS library of the HAProxy under test. `HAPTIC_HAPROXY` can name a build with AWS-LC. */
import { inspect } from "../../src/adapters/haproxy/binary/inspect.ts";
import { usesAwsLc } from "../../src/adapters/haproxy/index.ts";
import { testHaproxy } from "./parts.ts";
import { haproxyVersions } from "./tier.ts";

export const isAwsLc = usesAwsLc((await inspect(testHaproxy(haproxyVersions[0]) ?? ""))?.features);
