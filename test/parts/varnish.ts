/** Varnish: the installed Debian package, or the same packages unpacked into the cache. It needs a C compiler. */
import { execFile } from "node:child_process";
import { existsSync, globSync, mkdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "./programs.ts";

const PACKAGES = "varnish libvarnishapi3 libjemalloc2";

/** The variables with which `varnishd` runs and finds its modules. */
export function varnishEnvironment(): Record<string, string> | undefined {
  const root = ["/", cacheFolder("varnish", "debian")].find((each) => existsSync(join(each, "usr/sbin/varnishd")));
  if (root === undefined) return undefined;
  const [modules = ""] = globSync(join(root, "usr/lib/*/varnish/vmods"));
  return {
    PATH: [join(root, "usr/sbin"), join(root, "usr/bin"), process.env["PATH"]].join(delimiter),
    LD_LIBRARY_PATH: join(modules, "../.."),
    VMOD_PATH: modules,
  };
}

export const missingVarnish = (): string | undefined =>
  varnishEnvironment() ? undefined : `needs varnish (Debian: ${PACKAGES})`;

export async function provideVarnish(log: (line: string) => void): Promise<void> {
  if (varnishEnvironment()) return;
  const folder = cacheFolder("varnish", "debian");
  mkdirSync(folder, { recursive: true });
  const unpack = `apt-get download ${PACKAGES} && for file in ./*.deb; do dpkg-deb -x "$file" . && rm "$file"; done`;
  await promisify(execFile)("sh", ["-c", unpack], { cwd: folder }).catch((error: Error) =>
    log(`varnish is unavailable: ${error.message}`),
  );
}
