// runner: needs registry
// runner: limit 1500 s
/**
 * The README's commands, for a user without root, in a root file system that has neither apt nor HAProxy.
 *
 * It fails in a checkout that borrows Git objects, such as one made with `--shared` or `--reference`, because its root
 * file system lacks them. Run it in a clone made with `git clone --no-local`.
 */
// Depends on the whole checkout, which it copies.
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { localBuildFlags } from "../../parts/images.ts";
import { cacheFolder } from "../../parts/programs.ts";
import { type Registry, startRegistry } from "../../parts/registry.ts";
import { missingRoot, missingTools, needing } from "../../support/skip.ts";
import { isolated } from "../harness/isolation.ts";
import { missingImageParts, pushHaproxyImage } from "./haproxy-image.ts";

const run = promisify(execFile);
const cwd = resolve(import.meta.dirname, "../../..");

const bare = cacheFolder("debian", "without-apt");

const REMOVE_APT = `
  rm -rf "$2.new"
  cp -a "$1" "$2.new"
  chroot "$2.new" sh -ec 'apt-get update -q; apt-get install -qy --no-install-recommends ca-certificates git
    useradd -m -u 4242 ann; echo 127.0.0.1 localhost > /etc/hosts
    rm -rf /usr/bin/apt* /usr/bin/dpkg* /usr/lib/apt /var/*/apt /etc/apt /usr/share/keyrings'
  mv "$2.new" "$2"`;
const CREATE = `
  cp -a "$DEBIAN/." "$ROOT"
  cp "$NODE" "$ROOT/usr/local/bin/node"
  cp -aL "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$ROOT/usr/local/lib/npm"
  ln -s ../lib/npm/bin/npm-cli.js "$ROOT/usr/local/bin/npm"
  install -m 644 "$CA" "$ROOT/usr/local/share/ca-certificates/registry.crt"
  chroot "$ROOT" update-ca-certificates
  clone=$ROOT/home/ann/haptic
  git clone -q --no-hardlinks . "$clone"
  git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xC "$clone"
  cp -a node_modules "$clone"
  chown -hR 4242:4242 "$clone"`;
/** The mounts end with the command's mount namespace. setsid and nice undo the priority that `isolated` gives. */
const ENTER = `
  mount -t proc proc "$1/proc"
  mount --rbind /dev "$1/dev"
  mount -t tmpfs tmpfs "$1/dev/shm"
  exec setsid -w nice -n 10 chroot --userspec=4242:4242 "$1" env -i -C /home/ann/haptic HOME=/home/ann npm_config_update_notifier=false \
    PATH=/usr/local/bin:/usr/sbin:/usr/bin HAPTIC_HAPROXY_IMAGE="$2" sh -c "$3 2>&1"`;

const missing = missingRoot() ?? missingTools("buildah", "debootstrap") ?? missingImageParts();
// Only this step needs a network. `localBuildFlags` creates the Debian root file system.
if (missing === undefined && !existsSync(bare)) {
  await localBuildFlags();
  await run("sh", ["-ec", REMOVE_APT, "-", cacheFolder("debian", "bookworm"), bare]);
}
const test = needing(base, missing ?? (await isolated(import.meta.filename)).missing);

let rootfs: string;
let registry: Registry;
let image: string;

test.before(async () => {
  rootfs = mkdtempSync(join(tmpdir(), "haptic-bare-"));
  registry = await startRegistry({ tls: true });
  image = (await pushHaproxyImage(registry, "library/haproxy")).name;
  const paths = {
    ROOT: rootfs,
    DEBIAN: bare,
    NODE: process.execPath,
    CA: registry.caFile,
  };
  await run("sh", ["-ec", CREATE], { cwd, env: { ...process.env, ...paths } });
});
test.after(async () => {
  await registry.stop();
  rmSync(rootfs, { recursive: true });
});

async function runAsUser(command: string): Promise<string> {
  const args = ["--mount", "sh", "-ec", ENTER, "-", rootfs, image, command];
  const { stdout } = await run("unshare", args, { maxBuffer: 1 << 26 }).catch((error) => {
    throw new Error(`${command} failed:\n${error.stdout.replaceAll(/^• test.*\n/gm, "")}${error.stderr}`);
  });
  return stdout.trim();
}

test("npm run dev -- --once downloads HAProxy and serves traffic", async () => {
  assert.is(await runAsUser("command -v apt-get || command -v haproxy || id -un"), "ann");
  const output = await runAsUser("npm run dev -- --once");
  assert.match(output, "downloaded 100 %");
  const { ok, failed, requests } = JSON.parse(output.split("\n").at(-1)!);
  assert.equal([ok, failed, requests > 0], [true, 0, true], output);
});

test("npm test downloads HAProxy and skips no test", async () => {
  const output = await runAsUser("rm -rf ~/.cache/haptic/haproxy-* && npm test");
  assert.match(output, "downloaded 100 %");
  assert.match(output, /\d passed, 0 failed, 0 skipped$/, output.slice(-4_000));
});

test.run();
