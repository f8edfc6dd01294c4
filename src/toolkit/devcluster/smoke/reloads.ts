/** Reads from the controllers how often HAProxy was reloaded. Only a leader counts, so the values are summed. */

interface Fleet {
  readonly controllers: readonly { readonly debugUrl: string; readonly metricsUrl: string }[];
  readonly pods: readonly unknown[];
}

const get = (url: string): Promise<Response> => fetch(url, { signal: AbortSignal.timeout(5_000) });

export async function countReloads({ controllers }: Fleet): Promise<number> {
  let sum = 0;
  for (const { debugUrl } of controllers) {
    const response = await get(`${debugUrl}/debug/vars/counters`);
    sum += ((await response.json()) as { reloads: number }).reloads;
  }
  return sum;
}

/**
 * Returns undefined until the leader knows that every pod has the configuration. A pod may serve it before its reload is
 * counted. The count cannot be awaited either, because it misses a reload whose response was lost.
 */
export async function countReloadsOnceDeployed(fleet: Fleet): Promise<number | undefined> {
  let deployed = 0;
  for (const { metricsUrl } of fleet.controllers) {
    const metrics = await (await get(metricsUrl)).text();
    deployed += Number(/^haptic_haproxy_fleet_converged (\d+)$/m.exec(metrics)?.[1] ?? 0);
  }
  return deployed >= fleet.pods.length ? countReloads(fleet) : undefined;
}
