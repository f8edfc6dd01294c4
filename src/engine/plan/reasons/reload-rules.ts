/**
 * Every kind of reload, with its trigger and how to avoid it. The table in docs/reference/reloads.md is generated from
 * this. A hint that begins with `unavoidable` or `no action` is printed without the prefix "to avoid it".
 */
import { describeSetting } from "../../../common/setting-paths.ts";

interface ReloadRule {
  readonly when: string;
  readonly hint: string;
}

/** Application teams cause these reloads with annotations and policies, and cannot change the templates. */
const SEE_EDITS = 'see "Edits that still reload" in docs/concepts/reloads.md';
const PRELOAD = `use preloaded values, for retries those of ${describeSetting("preloadedRetries")}; ${SEE_EDITS}`;

export const RELOAD_RULES = {
  "unknown-baseline": {
    when: "the pod is new, or has no stored plan",
    hint: "no action needed: later changes are compared with this plan",
  },
  "other-schema": {
    when: "the pod's stored plan was written by a controller of another version",
    hint: "no action needed: later changes are compared with this plan",
  },
  "agent-version": {
    when: "the pod's agent is of 0.3.0 or older, or speaks another version of the API than the controller",
    hint: "run an agent of the controller's version",
  },
  "whole-set": {
    when: "the pod's files did not match its plan, or a patch had no base",
    hint: "make sure that only the agent writes to its directory",
  },
  "worker-behind": {
    when: "an earlier reload was rejected or deferred",
    hint: "no action needed: this reload replaces the earlier one",
  },
  "refused-plan": {
    when: "HAProxy rejected a deployed plan, so the pod reverts to its last good one",
    hint: "fix the error in the configuration's Validated condition",
  },
  section: {
    when: "text of a `frontend`, a `listen`, or a `backend` that is not declared changed",
    hint: "move frequently changing values into a map; declare backends with planRegistry",
  },
  "section-fixed": {
    when: "text of another section (`global`, `defaults`, `userlist`, …) changed",
    hint: "unavoidable for such sections; values that backends inherit can be settings of planRegistry.Profile",
  },
  "section-new": {
    when: "a section is added without planRegistry",
    hint: "declare backends with planRegistry; unavoidable for other sections",
  },
  "section-gone": {
    when: "a section that was not declared with planRegistry is removed",
    hint: "declare backends with planRegistry; unavoidable for other sections",
  },
  "section-order": {
    when: "sections are reordered",
    hint: "write sections in a stable order, such as by name",
  },
  "post-processing": {
    when: "the `postProcessing` of haproxy.cfg changed",
    hint: "unavoidable: its effect on the configuration is unknown",
  },
  "profile-new": {
    when: "a profile is added",
    hint: `${PRELOAD}. In your own templates, declare the profile in advance, and use settings for values that differ`,
  },
  "profile-text": {
    when: "the text of a named profile (`planRegistry.Section`) changed",
    hint: "use settings of planRegistry.Profile for values that change",
  },
  "many-operations": {
    when: "more than 8,000 operations at once; up to 40,000 in a large configuration",
    hint: "no action needed: one reload is faster than this many operations",
  },
  "many-backends": {
    when: "more than 1,000 backends are added or removed at once",
    hint: "no action needed: one reload is faster than this many operations",
  },
  "backend-version": {
    when: "a backend is added or removed on HAProxy 3.0 or 3.2",
    hint: "upgrade to HAProxy 3.4, which adds and removes backends at run time",
  },
  "backend-structural": {
    when: "a backend with its own directives is added or removed",
    hint: `do without features such as affinity or compression; ${SEE_EDITS}. In your own templates, declare it dynamic, with all its text in a profile`,
  },
  "backend-profile-unloaded": {
    when: "a backend is added whose profile is not loaded",
    hint: `${PRELOAD}. In your own templates, declare the profile in advance`,
  },
  "backend-name": {
    when: "a backend or server name is invalid in the runtime API",
    hint: "use letters, digits, dots, colons, dashes and underscores",
  },
  "backend-profile": {
    when: "a backend changes its profile",
    hint: "use a map-backed setting for the value, so that the profile stays the same",
  },
  "backend-field": {
    when: "a backend changes its mode, balance or hash-type",
    hint: "on HAProxy 3.4, give the changed backend a new name",
  },
  "backend-guid": {
    when: "a backend changes its guid, or takes over that of another object",
    hint: "derive the guid from stable values, such as namespace and name",
  },
  "backend-default-server": {
    when: "a backend changes its default-server",
    hint: "put these keywords on the servers, and rename servers whose keywords change",
  },
  "backend-text": {
    when: "a backend directive other than a server line changed",
    hint: "use a setting of planRegistry.Profile, or move it to a shared profile",
  },
  "backend-record": {
    when: "a backend's text changed but its planRegistry.Backend record did not",
    hint: "keep the record in sync with the text",
  },
  "server-balance": {
    when: "a server is added or reweighted under a static balancing algorithm",
    hint: "use roundrobin, leastconn, random or first, or a hash with hash-type consistent",
  },
  "server-address": {
    when: "a server has a host name or an invalid port",
    hint: "use literal IP addresses, such as those of endpoints, with a port",
  },
  "server-keyword": {
    when: "a new server has a keyword that `add server` does not take on this version",
    hint: "use keywords that `add server` takes on this version, in the profile's default-server, too",
  },
  "server-file": {
    when: "a new server names a certificate, CA file or revocation list that HAProxy has not loaded",
    hint: "register the file, so that it is loaded before anything names it; nothing loads a crl-file at run time",
  },
  "server-extra": {
    when: "an existing server's keywords change",
    hint: "rename a server when its keywords change: it is added, and the old one drained, at run time",
  },
  "server-guid": {
    when: "an existing server's guid changes, or a new server reuses a guid",
    hint: "derive the guid from stable values, or rename the server",
  },
  "crt-list-new": {
    when: "a crt-list comes",
    hint: "register the list always, also while it is empty",
  },
  "crt-list-gone": {
    when: "a crt-list goes",
    hint: "keep the list registered, empty if need be",
  },
  "crt-list-first": {
    when: "the first entry of a crt-list, the default certificate, changes",
    hint: "keep the default certificate first; with strict-sni there is none: say so with planRegistry.CrtListMeta(path, false)",
  },
  "crt-list-order": {
    when: "crt-list entries that may match the same name are reordered, or an entry gains names that a later one has",
    hint: "sort entries by a stable key, and list each name once",
  },
  "crt-list-lines": {
    when: "a crt-list holds lines that cannot be compared, or edits one of several lines of a certificate",
    hint: "use plain lines, CERT [OPTIONS] NAMES, one for each certificate or for each host",
  },
  "crt-list-file": {
    when: "a new entry of a crt-list names a certificate that HAProxy has not loaded and that is not registered",
    hint: "register the file, so that it is loaded before anything names it",
  },
  "certificate-size": {
    when: "a certificate's chain, or one block of a CA file, is larger than 12 KiB",
    hint: "remove the root and unrelated certificates from the chain",
  },
  "entry-size": {
    when: "a new or changed map or crt-list entry is 12 KiB or larger",
    hint: "shorten the value or the list of names; for an ECDSA wildcard above many RSA hosts, give both the same type of key",
  },
  "ca-version": {
    when: "the content of a CA file changes on HAProxy 3.0",
    hint: "upgrade to HAProxy 3.2 or newer",
  },
  "ca-servers": {
    when: "a CA file changes that is used by servers without a client certificate",
    hint: "give the servers a client certificate (crt), or the new content a new file and the servers new names",
  },
  file: {
    when: "a file with `reloadOnPush` (the default) is added, changed or removed",
    hint: "register it with reloadOnPush false, if HAProxy need not read it again",
  },
  "file-unmanaged": {
    when: "a map, certificate or CA file changes that HAProxy uses in another way, such as a `crl-file`",
    hint: "register each file as the kind that HAProxy loads it as; unavoidable for a revocation list",
  },
  "agent-operation": {
    when: "the pod's agent does not know an operation",
    hint: "run an agent of the controller's version",
  },
  "worker-other": {
    when: "the worker's runtime state is unknown or differs from the expected state, as after a rejected operation",
    hint: "fix the object that is quarantined, if any; otherwise make sure that only the agent uses HAProxy's sockets",
  },
  "name-in-use": {
    when: "a backend or server returns with another definition while the removed one still has streams",
    hint: "give it a new name when its definition changes",
  },
  "operation-refused": {
    when: "HAProxy rejected a runtime operation, for example after a manual change through its socket",
    hint: "fix the input that HAProxy names, and make sure that only the agent uses its sockets",
  },
  "operation-failed": {
    when: "the agent could not finish: HAProxy's socket or the disk failed",
    hint: "check the agent's log if it happens again",
  },
} as const satisfies Readonly<Record<string, ReloadRule>>;

export type ReloadRuleName = keyof typeof RELOAD_RULES;
