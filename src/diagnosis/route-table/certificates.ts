/** Finds the certificates that the rendered crt-lists offer for a name, as HAProxy selects them. */
import { baseName, cached, getOrInsert, joinBlocks, type PlanFile, type RenderPlan } from "../../engine/plan/index.ts";
import {
  type CertificateDetails,
  type CertificateSettings,
  readCertificate,
  secretOfCertificateFile,
} from "../certificates/index.ts";
import { wildcardOf } from "./hosts.ts";
import { crtListLines } from "./maps/plan-text.ts";

export interface Certificate {
  readonly path: string;
  /** `namespace/name`. Unknown with custom templates. */
  readonly secret: string | undefined;
  /** `Secret namespace/name`, or else `File path`. */
  readonly object: string;
  /** Undefined if the file is missing or has no certificate. */
  readonly details: CertificateDetails | undefined;
}

/** One line of a crt-list, for one of its names. */
interface Offer {
  /** A host, a wildcard, or `*` for the default certificate. */
  readonly name: string;
  readonly list: string;
  readonly file: string;
  readonly options: string;
  readonly filters: readonly string[];
}

export interface OfferedCertificate extends Certificate, Pick<Offer, "name" | "list" | "options"> {}

/** Caches parsed certificates. An unchanged file is the same object in the next render, so it stays cached. */
const parseFile = cached((file: PlanFile) => readCertificate(joinBlocks(file.blocks)));

export class CertificateIndex {
  readonly #settings: CertificateSettings;
  /** By base name. */
  readonly #files = new Map<string, PlanFile>();
  /** By the base name of a Gateway's crt-list, or "" for all others, and then by name. */
  readonly #offers = new Map<string, Map<string, Offer[]>>();

  constructor(settings: CertificateSettings) {
    this.#settings = settings;
  }

  /** Yields after each line, so that the caller can pause. */
  *read(plan: RenderPlan): Generator<undefined> {
    const lists: PlanFile[] = [];
    for (const file of plan.files.values()) {
      if (file.kind === "crtlist") lists.push(file);
      else this.#files.set(baseName(file.path), file);
    }
    for (const list of lists) {
      const crtList = /^gateway-\w+-\d+\.list$/.exec(baseName(list.path))?.[0] ?? "";
      const byName = getOrInsert(this.#offers, crtList, () => new Map());
      for (const { cert: file, options, filters } of crtListLines(list)) {
        const listed = filters.filter((filter) => !filter.startsWith("!"));
        for (const name of listed.length > 0 ? listed : (this.describe(file).details?.names ?? ["*"])) {
          getOrInsert(byName, name, () => []).push({ name, list: list.path, file, options, filters });
        }
        yield;
      }
    }
  }

  describe(name: string): Certificate {
    const file = this.#files.get(baseName(name));
    const path = file?.path ?? name;
    const secret = secretOfCertificateFile(path, this.#settings);
    const object = secret === undefined ? `File ${path}` : `Secret ${secret}`;
    return { path, secret, object, details: file && parseFile(file) };
  }

  /** The names that have a certificate, each with its list. */
  *listNames(): Generator<{ readonly name: string; readonly crtList: string }> {
    for (const [crtList, byName] of this.#offers) for (const name of byName.keys()) yield { name, crtList };
  }

  /**
   * At most one ECDSA and one RSA certificate, in this order. For each type, the host's own comes before its wildcard's.
   * Without either, the host gets the default certificates.
   */
  find(host: string, crtList: string): OfferedCertificate[] {
    const offersOf = (name: string): Offer[] => this.#offers.get(crtList)?.get(name) ?? [];
    const ofWildcard = offersOf(wildcardOf(host)).filter(({ filters }) => !filters.includes(`!${host}`));
    const named = [...offersOf(host), ...ofWildcard];
    const offered = (named.length > 0 ? named : offersOf("*")).map(
      ({ name, list, file, options }): OfferedCertificate => ({ ...this.describe(file), name, list, options }),
    );
    return [true, false].flatMap(
      (isEcdsa) => offered.find(({ details }) => Boolean(details?.isEcdsa) === isEcdsa) ?? [],
    );
  }
}
