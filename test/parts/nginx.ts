/** NGINX, with headers-more or ModSecurity: the installed Debian packages, or the same packages unpacked into the cache. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "./programs.ts";

const PACKAGES = "nginx libnginx-mod-http-headers-more-filter";
const WAF_PACKAGES = "libnginx-mod-http-modsecurity modsecurity-crs";
const WAF_LIBRARIES = "libmodsecurity3 libfuzzy2 libgeoip1 liblua5.3-0 libmaxminddb0 libyajl2";

export function findNginx(): { program: string; headersMore: string } | undefined {
  return ["/", cacheFolder("nginx", "debian")]
    .map((root) => ({
      program: join(root, "usr/sbin/nginx"),
      headersMore: join(root, "usr/lib/nginx/modules/ngx_http_headers_more_filter_module.so"),
    }))
    .find(({ program, headersMore }) => existsSync(program) && existsSync(headersMore));
}

export const missingNginx = (): string | undefined => (findNginx() ? undefined : `needs nginx (Debian: ${PACKAGES})`);

/** `root` also has ModSecurity's default file and the Core Rule Set. `libraries` is for LD_LIBRARY_PATH. */
export function findModSecurity(): { root: string; module: string; libraries: string } | undefined {
  const root = cacheFolder("modsecurity", "debian");
  const module = join(root, "usr/lib/nginx/modules/ngx_http_modsecurity_module.so");
  if (!existsSync(module)) return undefined;
  const folders = readdirSync(join(root, "usr/lib")).map((name) => join(root, "usr/lib", name));
  return { root, module, libraries: folders.join(":") };
}

export const missingModSecurity = (): string | undefined =>
  findModSecurity() ? undefined : `needs modsecurity (Debian: ${WAF_PACKAGES})`;

async function unpack(part: string, packages: string, log: (line: string) => void): Promise<void> {
  const folder = cacheFolder(part, "debian");
  mkdirSync(folder, { recursive: true });
  const script = `apt-get download ${packages} && for file in ./*.deb; do dpkg-deb -x "$file" . && rm "$file"; done`;
  await promisify(execFile)("sh", ["-c", script], { cwd: folder }).catch((error: Error) =>
    log(`${part} is unavailable: ${error.message}`),
  );
}

export async function provideNginx(log: (line: string) => void): Promise<void> {
  if (!findNginx()) await unpack("nginx", PACKAGES, log);
}

export async function provideModSecurity(log: (line: string) => void): Promise<void> {
  if (!findModSecurity()) await unpack("modsecurity", `${WAF_PACKAGES} ${WAF_LIBRARIES}`, log);
}
