/** The program that starts a master outside the image. */
import { accessSync, constants } from "node:fs";
import { packagePath } from "../../../common/package-path.ts";

export interface MasterProgram {
  readonly path: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** Returns the launcher, which keeps the sockets after a failed reload, or `binary` if the launcher cannot run. */
export function selectMasterProgram(binary: string): MasterProgram {
  const launcher = packagePath("bin/launcher/haproxy");
  try {
    for (const path of ["/usr/bin/perl", launcher]) accessSync(path, constants.X_OK);
  } catch {
    return { path: binary, environment: {} };
  }
  // Perl would warn about a locale that is not installed.
  return { path: launcher, environment: { HAPTIC_MASTER_BINARY: binary, PERL_BADLANG: "0" } };
}
