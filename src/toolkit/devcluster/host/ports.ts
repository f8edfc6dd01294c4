/** The ports that `haptic dev --listen` forwards. The Kubernetes API has no authentication, so it is never among them. */

export const HTTPS_PORT = 8443;

/** The first pod's ports. */
export const trafficPorts = (httpPort: number, more: readonly number[]): number[] => [
  ...new Set([httpPort, HTTPS_PORT, ...more]),
];

/** The port of a controller's live page, by its 0-based index. */
export const debugPort = (index: number): number => 6060 + 2 * index;
