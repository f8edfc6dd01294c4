/** A kubectl command whose output must be the same on the embedded API and on a real kube-apiserver. */

/** The settings that differ between the two servers. */
export interface Place {
  /** The webhooks' CA, as the `caBundle` of a webhook configuration. */
  readonly caBundle: string;
  /** An address that the server's EndpointSlices may name and where the webhooks listen. */
  readonly serviceAddress: string;
}

export interface Command {
  /** The arguments of kubectl. Single quotes preserve spaces. */
  readonly line: string;
  readonly stdin?: string | ((place: Place) => string);
  /** Commands to run while this one watches. The watch is stopped afterwards. */
  readonly during?: readonly string[];
  /** The order of output lines is ignored. */
  readonly unordered?: true;
  /**
   * Delays the command until both servers' response at `path` contains `word`. A CRD's schema is published some time
   * after the CRD is Established.
   */
  readonly published?: { readonly path: string; readonly word: string };
  /** A command to repeat afterwards until its output contains `words`, for objects that take effect after a delay. */
  readonly until?: { readonly line: string; readonly stdin?: string; readonly words: readonly string[] };
  /** The script in fixtures/ that kubectl uses as its editor. */
  readonly editor?: string;
}
