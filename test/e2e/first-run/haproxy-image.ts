/** An imitation of the official HAProxy image, made of Debian's build: an index, and layers with the same layout. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Agent, request } from "undici";
import { cacheFolder } from "../../parts/programs.ts";
import { missingRegistry, type Registry } from "../../parts/registry.ts";
import { missingTools } from "../../support/skip.ts";

const debian = cacheFolder("haproxy", "3.4");
const OCI = "application/vnd.oci.image";
const LAYOUT = `
  triplet=$(uname -m)-linux-gnu
  lib=usr/lib/$triplet program=top/usr/local/sbin/haproxy
  mkdir -p base/$lib top/$lib top/usr/local/sbin
  cp "$1"/lib/* base/$lib
  (cd base/$lib && for file in *.so.*.*[0-9]; do ln -sf $file $(patchelf --print-soname $file); done)
  loader=$(basename base/$lib/ld-linux-*)
  ln -s usr/lib base/lib
  ln -s $triplet/$loader base/usr/lib/$loader
  mv base/$lib/liblua* base/$lib/libssl* top/$lib
  echo outdated > base/$lib/libssl.so.3
  cp "$1/sbin/haproxy" $program
  patchelf --remove-rpath $program
  patchelf --set-interpreter /lib/$loader $program
  [ $2 = true ] || LC_ALL=C sed -i 's/ +LUA / -LUA /' $program
  tar -C base -c . | gzip -1 > base.tgz
  tar -C top -c usr | gzip -1 > top.tgz`;

export function missingImageParts(): string | undefined {
  if (!existsSync(join(debian, "PACKAGES"))) return "needs Debian's build of HAProxy 3.4 in the cache";
  return missingTools("patchelf") ?? missingRegistry();
}

function buildLayers(lua: boolean): Buffer[] {
  const cwd = mkdtempSync(join(tmpdir(), "haptic-image-"));
  try {
    execFileSync("sh", ["-ec", LAYOUT, "-", debian, String(lua)], { cwd });
    return ["base.tgz", "top.tgz"].map((name) => readFileSync(join(cwd, name)));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** Pushes `repository`:3.4 to a registry with TLS. With `lua: false`, the binary's feature list lacks Lua. */
export async function pushHaproxyImage(registry: Registry, repository: string, { lua = true } = {}) {
  const archives = buildLayers(lua);
  const dispatcher = new Agent({ connect: { ca: readFileSync(registry.caFile) } });
  const base = `${registry.url}/v2/${repository}`;
  const send = async (method: string, url: string, body?: Buffer, type = "application/octet-stream") => {
    const response = await request(url, { dispatcher, method, body, headers: { "content-type": type } });
    const text = await response.body.text();
    if (response.statusCode >= 300) throw new Error(`${method} ${url}: ${text}`);
    return String(response.headers["location"]);
  };
  const describe = (mediaType: string, data: Buffer) => ({
    mediaType,
    size: data.length,
    digest: `sha256:${createHash("sha256").update(data).digest("hex")}`,
  });
  const pushBlob = async (type: string, data: Buffer) => {
    const descriptor = describe(type, data);
    await send("PUT", `${await send("POST", `${base}/blobs/uploads/`)}&digest=${descriptor.digest}`, data);
    return descriptor;
  };
  const pushManifest = async (mediaType: string, content: object, tag?: string) => {
    const data = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...content }));
    const descriptor = describe(mediaType, data);
    await send("PUT", `${base}/manifests/${tag ?? descriptor.digest}`, data, mediaType);
    return descriptor;
  };

  const config = await pushBlob(`${OCI}.config.v1+json`, Buffer.from("{}"));
  const layers = await Promise.all(archives.map((data) => pushBlob(`${OCI}.layer.v1.tar+gzip`, data)));
  const foreign = await pushManifest(`${OCI}.manifest.v1+json`, { config, layers: layers.slice(0, 1) });
  const own = await pushManifest(`${OCI}.manifest.v1+json`, { config, layers });
  const manifests = [
    { ...foreign, platform: { os: "linux", architecture: "s390x" } },
    { ...own, platform: { os: "linux", architecture: process.arch.replace("x64", "amd64") } },
  ];
  const index = await pushManifest(`${OCI}.index.v1+json`, { manifests }, "3.4");
  await dispatcher.close();
  return { name: `${registry.host}/${repository}`, index, manifest: own, layers };
}
