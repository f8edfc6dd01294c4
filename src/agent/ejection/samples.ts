/**
 * Tells a failing server from failing requests. HAProxy's counters cannot: one client, or one URL that is slow
 * everywhere, raises them too. So while a server that passes probes is suspected, HAProxy samples its backend's requests.
 */

export interface Sample {
  readonly server: string;
  readonly hasFailed: boolean;
  readonly client: string;
  /** A digest of the path. */
  readonly path: string;
  /** A digest of the URL and all headers; undefined if the request may differ in other ways, such as by a body. */
  readonly request: string | undefined;
}

const KEPT_PER_SERVER = 32;

/** Reads `STATE,METHOD,CLIENT,PATH,REQUEST`. Undefined unless the server responded or failed. */
export function parseSample(server: string, text: string): Sample | undefined {
  const [state = "", method, client = "", path = "", request] = text.split(",");
  // HAProxy's termination state: the server aborted (S) or timed out (s) before the connection (C) or the response
  // headers (H) were complete, or HAProxy blocked its response (PH).
  const hasFailed = /^([Ss][CH]|PH)/.test(state);
  if (!hasFailed && state !== "--") return undefined;
  return { server, hasFailed, client, path, request: method === "GET" || method === "HEAD" ? request : undefined };
}

interface History {
  readonly answered: Sample[];
  readonly failed: Sample[];
  /** The failures since the server's last response. */
  streak: Sample[];
}

function remember(samples: Sample[], sample: Sample): void {
  if (samples.push(sample) > KEPT_PER_SERVER) samples.shift();
}

const countDistinct = (samples: readonly Sample[], field: "client" | "path"): number =>
  new Set(samples.map((sample) => sample[field])).size;

export class Samples {
  readonly #histories = new Map<string, History>();

  add(sample: Sample): void {
    const history = this.#histories.get(sample.server) ?? { answered: [], failed: [], streak: [] };
    this.#histories.set(sample.server, history);
    if (!sample.hasFailed) return remember(history.answered, sample);
    remember(history.failed, sample);
    remember(history.streak, sample);
  }

  endStreak(server: string): void {
    const history = this.#histories.get(server);
    if (history !== undefined) history.streak = [];
  }

  clear(): void {
    this.#histories.clear();
  }

  /**
   * Whether the server failed a request that a peer answered, or failed several clients on several paths while its
   * peers responded. Paths that fail on more than half of the servers do not count.
   */
  blames(server: string, healthyPeers: readonly string[], serverCount: number): boolean {
    const failures = this.#histories.get(server)?.streak ?? [];
    if (failures.length === 0) return false;
    const histories = [...this.#histories.values()];
    const countServersFailing = (path: string): number =>
      histories.filter(({ failed }) => failed.some((each) => each.path === path)).length;
    const serverFailures = failures.filter(({ path }) => countServersFailing(path) <= serverCount / 2);
    const answered = healthyPeers.flatMap((peer) => this.#histories.get(peer)?.answered ?? []);
    const answeredRequests = new Set(answered.map(({ request }) => request));
    const peerAnsweredSameRequest = serverFailures.some(
      ({ request }) => request !== undefined && answeredRequests.has(request),
    );
    const failsBroadly = countDistinct(serverFailures, "client") > 1 && countDistinct(serverFailures, "path") > 1;
    return peerAnsweredSameRequest || (failsBroadly && answered.length > 0);
  }
}
