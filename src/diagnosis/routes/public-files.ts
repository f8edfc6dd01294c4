/**
 * Strips the secrets from the rendered files, so that the sandboxed HAProxy cannot be used to test guessed credentials.
 */
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { findPemBlocks, hasPrivateKey } from "../../common/pem.ts";
import {
  baseName,
  isJwtKey,
  joinBlocks,
  type PlanFile,
  type RenderPlan,
  sectionKeyword,
  wrapJwtKey,
} from "../../engine/plan/index.ts";
import { crtListLines, forEachSliced } from "../route-table/maps/plan-text.ts";
import { wildcardOf } from "../route-table/hosts.ts";

export interface PublicFile extends Pick<PlanFile, "path" | "kind"> {
  readonly chunks: readonly Uint8Array[];
}

const PUBLIC_LABELS = new Set(["CERTIFICATE", "X509 CRL"]);
/** The sandbox gives a file with this text a throwaway certificate and key. */
const KEY_PLACEHOLDER = "-----BEGIN PRIVATE KEY-----\n";

/**
 * Keeps certificates and revocation lists. Keys that verify tokens are replaced, because HAProxy needs one to start.
 */
function withoutSecrets(file: PlanFile, verificationKey: () => KeyObject): string {
  if (isJwtKey(file.path)) return wrapJwtKey(verificationKey());
  if (file.kind === "map") return "";
  const text = joinBlocks(file.blocks).toString();
  if (text.includes("PUBLIC KEY-----")) return String(verificationKey().export({ type: "spki", format: "pem" }));
  // Only the body is copied, because the text of a truncated certificate may include a key that follows it.
  const kept = findPemBlocks(text)
    .filter(({ label }) => PUBLIC_LABELS.has(label))
    .map(({ label, body }) => `-----BEGIN ${label}-----${body}-----END ${label}-----\n`)
    .join("");
  return hasPrivateKey(text) ? kept + KEY_PLACEHOLDER : kept;
}

/** Removes the users of userlists, and session ticket keys, whose file is emptied. */
async function withoutUsers({ blocks }: PlanFile): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  let section = "";
  await forEachSliced(blocks, ({ bytes }) => {
    const text = Buffer.from(bytes).toString();
    if (section !== "userlist" && !/userlist|tls-ticket-keys/.test(text)) return void chunks.push(bytes);
    const lines = text.split("\n").map((line) => {
      const keyword = /\S+/.exec(line)?.[0] ?? "";
      if (sectionKeyword(keyword) !== undefined) section = keyword;
      if (section !== "userlist" || keyword === "userlist") return line.replace(/\stls-ticket-keys\s+\S+/, "");
      // Rules may name a group, so it stays, without its members.
      if (keyword === "group") return line.replace(/\susers\s.*/, "");
      return keyword.startsWith(".") ? line : "";
    });
    return void chunks.push(Buffer.from(lines.join("\n")));
  });
  return chunks;
}

/**
 * Returns the rendered files without secrets. Certificates for other hosts are omitted, because each would need a new
 * key.
 */
export async function listPublicFiles(plan: RenderPlan, host: string): Promise<PublicFile[]> {
  const all = [...plan.files.values()];
  const wanted = new Set([host, wildcardOf(host), "*"]);
  const listed = new Set<string>();
  const needed = new Set<string>();
  const files: PublicFile[] = [];
  for (const list of all.filter(({ kind }) => kind === "crtlist")) {
    const lines: string[] = [];
    await forEachSliced(crtListLines(list), ({ cert, filters, line }) => {
      // The first line may be the default certificate.
      const isNeeded = lines.length === 0 || filters.length === 0 || filters.some((filter) => wanted.has(filter));
      (isNeeded ? needed : listed).add(baseName(cert));
      if (isNeeded) lines.push(`${line}\n`);
    });
    files.push({ path: list.path, kind: list.kind, chunks: [Buffer.from(lines.join(""))] });
  }

  let key: KeyObject | undefined;
  const verificationKey = (): KeyObject => (key ??= generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey);
  await forEachSliced(all, (file) => {
    const { path, kind, secret, blocks } = file;
    const name = baseName(path);
    if (kind === "crtlist" || kind === "config" || (listed.has(name) && !needed.has(name))) return;
    const chunks = secret ? [Buffer.from(withoutSecrets(file, verificationKey))] : blocks.map(({ bytes }) => bytes);
    files.push({ path, kind, chunks });
  });
  for (const file of all.filter(({ kind }) => kind === "config")) {
    files.push({ path: file.path, kind: file.kind, chunks: await withoutUsers(file) });
  }
  return files;
}
