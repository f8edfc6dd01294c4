/** Describes the runtime operations that had no effect on a worker. */
import { loadsCertificate, type Op } from "./ops.ts";

export interface MissedOp extends Pick<Op, "kind" | "backend" | "server" | "path" | "key"> {
  /** True if the agent did not send the operation, and false if HAProxy rejected it. */
  skipped: boolean;
}

/** `outcomes` are in the order of `ops`. An operation without one was skipped. */
export function missedOps(ops: readonly Op[], outcomes: readonly { ok: boolean; output: string }[]): MissedOp[] {
  return ops.flatMap(({ kind, backend, server, path, key }, index) => {
    const outcome = outcomes[index];
    if (outcome?.ok === true) return [];
    return {
      kind,
      ...(backend !== undefined && { backend }),
      ...(server !== undefined && { server }),
      ...(path !== undefined && { path }),
      ...(key !== undefined && { key }),
      skipped: outcome?.output.startsWith("skipped:") ?? true,
    };
  });
}

export const isTlsOp = ({ kind }: MissedOp): boolean => /^(cert|ca|crtlist|jwt)_/.test(kind);

/** Certificates and CA files come first in an update, and the agent stops at a rejected certificate. */
export const stopsAtCertificate = ([first]: readonly MissedOp[]): boolean =>
  first !== undefined && loadsCertificate(first);
