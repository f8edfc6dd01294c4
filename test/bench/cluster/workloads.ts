/** The traffic of the data-plane row. Each `rate` leaves spare CPU for the slowest proxy on two cores. */
export const WORKLOADS = [
  { name: "HTTP/1.1", tls: false, flags: [], rate: 500 },
  { name: "HTTP/2 with TLS", tls: true, flags: ["-http2"], rate: 500 },
  { name: "New TLS connections", tls: true, flags: ["-http2=false", "-keepalive=false"], rate: 100 },
];

export const ALONE = "alone";
export const CHANGING = "with changes";
