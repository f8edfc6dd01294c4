export const ALONE = "alone";
export const CHANGING = "with changes";
/** The id of an Ingress without annotations, which only this row creates. */
export const PLAIN_ROUTE = 800_000;

const HANDSHAKES = { tls: true, flags: ["-http2=false", "-keepalive=false"], rate: 100 };

/**
 * The traffic of the data-plane row. Each `rate` leaves spare CPU for the slowest proxy on two cores.
 * Route 0 has an ECDSA certificate, and route 1 an RSA certificate. Both have CORS, a header and a timeout.
 */
export const WORKLOADS = [
  { name: "HTTP/1.1, plain route", route: PLAIN_ROUTE, modes: [ALONE], tls: false, flags: [], rate: 500 },
  { name: "HTTP/1.1", route: 0, modes: [ALONE, CHANGING], tls: false, flags: [], rate: 500 },
  { name: "HTTP/2 with TLS", route: 0, modes: [ALONE, CHANGING], tls: true, flags: ["-http2"], rate: 500 },
  { name: "New TLS connections", route: 0, modes: [ALONE, CHANGING], ...HANDSHAKES },
  { name: "New TLS connections, RSA", route: 1, modes: [ALONE], ...HANDSHAKES },
];
