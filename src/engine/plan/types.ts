/**
 * The render plan: the structure that a render declares, so that two renders can be compared without parsing
 * haproxy.cfg. Files and records are trees of hashed chunks whose borders depend only on content and keys. Equal inputs
 * therefore give equal trees, and a change rehashes only its own chunk and the root. A profile is a named `defaults`
 * section that backends share.
 */

import type { Op } from "./ops.ts";
import type { ReloadReason } from "./reasons/reasons.ts";

/** Lower-case hex SHA-256. */
export type Digest = string;

/** One block of a file: about 16 KiB of whole lines. Its borders follow those of the template output that it holds. */
export interface Block {
  readonly digest: Digest;
  readonly size: number;
  /**
   * The content. In a plan that was read back from an agent, only maps and crt-lists have it; for other files it is
   * empty although `size` is not 0.
   */
  readonly bytes: Uint8Array;
}

/** File kinds of the agent's contract. */
export type FileKind = "config" | "map" | "cert" | "ca" | "crtlist" | "general";

/**
 * One rendered file. `digest` = SHA-256 over its blocks' digests and sizes (see tree/chunks.ts), not over the bytes.
 */
export interface PlanFile {
  /** Relative to the agent's base directory, canonical: `haproxy.cfg`, `maps/host.map`, `ssl/example_com.pem`. */
  readonly path: string;
  readonly kind: FileKind;
  readonly digest: Digest;
  readonly size: number;
  readonly reloadOnChange: boolean;
  readonly blocks: readonly Block[];
  /** For a crt-list: false if its first entry is not a default certificate (strict-sni). */
  readonly defaultFirst?: boolean;
  /** The file contains secrets. It is never logged, and is published only in a Secret. */
  readonly secret: boolean;
}

export interface ServerRecord {
  readonly name: string;
  /** Literal IP address (no brackets). */
  readonly address: string;
  /** 0 when the address has no port, as with a Unix socket. */
  readonly port: number;
  /** 0–256; undefined = HAProxy's default (1), as written in the section. */
  readonly weight?: number;
  readonly disabled?: boolean;
  readonly guid?: string;
  readonly comment?: string;
  /** Further keywords as written after the address, e.g. `check inter 2s`. */
  readonly extra?: string;
}

/** A backend as a template declares it with `planRegistry.Backend`. Unknown keys are rejected. */
export interface BackendRecord {
  readonly name: string;
  readonly guid?: string;
  readonly mode?: string;
  readonly balance?: string;
  readonly hashType?: string;
  /** Name of the `defaults` section that the backend inherits from, as planRegistry.Profile returned it. */
  readonly profile?: string;
  readonly defaultServer?: string;
  /** The section's directives other than servers; empty for a dynamic backend. */
  readonly body?: string;
  readonly comments?: readonly string[];
  readonly servers: readonly ServerRecord[];
  /** A `dynamic` backend is fully described by its profile, GUID and servers, so it can be added at run time. */
  readonly shape: "dynamic" | "structural";
  readonly shapeReason?: string;
  /** Names the application behind the servers. Backends with the same value can stand in for each other. */
  readonly upstream?: string;
  /** For a relay: the backend that gets all its requests through an internal frontend. */
  readonly forwardsTo?: string;
}

/** A backend in a plan: its record, and the digests that diffs compare. */
export interface PlanBackend {
  readonly record: BackendRecord;
  /** Digest of the record's canonical form. */
  readonly digest: Digest;
  /** Digest of the section's text without comments and blank lines. */
  readonly textDigest: Digest;
  /** Digest of that text without server lines. Only a reload can apply a change to it. */
  readonly residueDigest: Digest;
  /** The object that the backend was rendered for, as `Kind namespace/name`. Not part of the plan ID. */
  readonly origin?: string;
}

export interface PlanProfile {
  readonly name: string;
  readonly text: string;
  readonly digest: Digest;
}

export type { MapEntry } from "../../common/map-file.ts";

/** RE2 patterns with one group each. Each is searched within the groups that the previous one found. */
export type FieldPattern = readonly string[];

/** The meaning of a map's entries, as a template declares it with `planRegistry.MapFields`. */
export interface MapFields {
  /** The fields of a value that name a backend. */
  readonly backends: readonly FieldPattern[];
  /** The fields of a key that name the backend which the entry belongs to. */
  readonly keys: readonly FieldPattern[];
  /** The fields of a value that name a file, without its directory, which a guard of the route needs. */
  readonly files: readonly FieldPattern[];
  /** The fields of a value that protect its route. If absent, everything but the backends does. */
  readonly guards?: readonly FieldPattern[];
  /** The fields of a key whose lengths, compared in turn, decide which of two matching entries wins. */
  readonly precedence?: readonly FieldPattern[];
  /** The fields of a key that name its family. `precedence` then also compares it with its family in other maps. */
  readonly family?: readonly FieldPattern[];
  /** Each value lists members, as in `a,b|c`. A member is the key of an entry in an earlier map. */
  readonly lists?: true;
  /** In a map of members, the field of a value whose number replaces the last length of its list's `precedence`. */
  readonly lengths?: readonly FieldPattern[];
  /** The value that leaves a request to a slower search. */
  readonly fallback?: string;
  /** The entries only speed up that search, so each can have the `fallback` value during an update. */
  readonly shortcuts?: true;
  /** The fields of a value that select the entries which are searched next. Each is a word in their keys. */
  readonly scopes?: readonly FieldPattern[];
  /** HAProxy reads the keys and values as plain strings, so it cannot reject an entry. */
  readonly plain?: true;
}

export interface PlanMap {
  /** Whether the order of the entries matters. */
  readonly ordered: boolean;
  readonly fileDigest: Digest;
  readonly fields?: MapFields;
}

/** A part of a keyed tree: entries sorted by key; its borders depend on the keys alone. */
export interface TreeChunk<V> {
  readonly digest: Digest;
  readonly keys: readonly string[];
  readonly values: readonly V[];
}

/** A keyed tree; equal content has an equal digest, whatever the order of changes that led to it. */
export interface KeyedTree<V> {
  readonly digest: Digest;
  readonly size: number;
  readonly chunks: readonly TreeChunk<V>[];
  get(key: string): V | undefined;
  entries(): IterableIterator<[string, V]>;
  values(): IterableIterator<V>;
}

/** A source location in a template, and the object that contains the template. */
export interface TemplateLocation {
  /** `HAProxyTemplateConfig default/x`, or a library. */
  readonly object: string;
  /** `haproxyConfig.template line 12` */
  readonly field: string;
  /** True if this template line is missing from the configuration that it was compared with. */
  readonly isEdited?: true;
  /** True if the template line that writes the rendered line was found, not only the one that starts its section. */
  readonly isExact?: true;
}

/** The configuration that a plan was rendered by. */
export interface PlanConfiguration {
  /** A digest of the whole configuration, for detecting changes. */
  readonly id: Digest;
  /** `HAProxyTemplateConfig default/x`; "" where it is not known. */
  readonly name: string;
  /** Where the templates write a section, or the given line of it. Lines that `other` lacks are tried first. */
  locate(section: string, line?: string, other?: PlanConfiguration): TemplateLocation | undefined;
}

/** The sources of a plan's parts, for reload reasons. Not part of the plan ID, and not stored on the agent. */
export interface PlanOrigins {
  readonly configuration: PlanConfiguration;
  /**
   * The Kubernetes objects whose change last altered or removed each part. A part is named by its key in
   * `RenderPlan.structure`, or as `file PATH`, `backend NAME` or `profile NAME`. Parts that are unchanged since their
   * first render have no entry. `new backend NAME` has the object, such as a route, that asked another for a backend.
   */
  readonly objects: ReadonlyMap<string, string>;
}

export interface RenderPlan {
  /** Merkle root over everything below: the plan's identity (`plan_id` of the agent's contract). */
  readonly id: Digest;
  readonly schemaVersion: number;
  /**
   * Digests of the haproxy.cfg text outside declared backends and profiles, by section. Changing it needs a reload.
   * `structureValue` writes the values.
   */
  readonly structure: KeyedTree<Digest>;
  readonly backends: KeyedTree<PlanBackend>;
  readonly profiles: KeyedTree<PlanProfile>;
  /** Keyed by path. */
  readonly files: KeyedTree<PlanFile>;
  /** Keyed by path. */
  readonly maps: KeyedTree<PlanMap>;
  readonly origins?: PlanOrigins;
  /** In a plan that was read from an agent: the ID of the configuration that rendered it, if that was stored. */
  readonly renderedBy?: Digest | undefined;
}

/** Outcome of comparing a plan with what one pod holds. */
export interface PlanDiff {
  readonly verdict: "noop" | "runtime" | "file_only" | "reload";
  /** Why a reload is needed, at most eight (empty for other verdicts). */
  readonly reloads: readonly ReloadReason[];
  /** The texts of `reloads`. */
  readonly reasons: readonly string[];
  readonly ops: readonly Op[];
  /** Server operations on backends that exist both before and after a deferred reload. They need not wait for it. */
  readonly inPlaceOps: readonly Op[];
  /** Files whose content changed or appeared, and paths that are gone. */
  readonly changed: readonly PlanFile[];
  readonly removed: readonly string[];
}

/** Figures of a plan for logs and reports. */
export interface PlanSummary {
  readonly id: Digest;
  readonly backends: number;
  readonly servers: number;
  readonly files: number;
  readonly bytes: number;
}
