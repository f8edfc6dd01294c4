/** NGINX with the headers-more module: the installed Debian packages, or the same packages unpacked into the cache. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "./programs.ts";

const PACKAGES = "nginx libnginx-mod-http-headers-more-filter";

export function findNginx(): { program: string; headersMore: string } | undefined {
  return ["/", cacheFolder("nginx", "debian")]
    .map((root) => ({
      program: join(root, "usr/sbin/nginx"),
      headersMore: join(root, "usr/lib/nginx/modules/ngx_http_headers_more_filter_module.so"),
    }))
    .find(({ program, headersMore }) => existsSync(program) && existsSync(headersMore));
}

export const missingNginx = (): string | undefined => (findNginx() ? undefined : `needs nginx (Debian: ${PACKAGES})`);

export async function provideNginx(log: (line: string) => void): Promise<void> {
  if (findNginx()) return;
  const folder = cacheFolder("nginx", "debian");
  mkdirSync(folder, { recursive: true });
  const unpack = `apt-get download ${PACKAGES} && for file in ./*.deb; do dpkg-deb -x "$file" . && rm "$file"; done`;
  await promisify(execFile)("sh", ["-c", unpack], { cwd: folder }).catch((error: Error) =>
    log(`nginx is unavailable: ${error.message}`),
  );
}
