/** The traffic of the data-plane row. Each `rate` leaves spare CPU for the slowest proxy on two cores. */
export const WORKLOADS = [
  { name: "HTTP/1.1", tls: false, flags: [], rate: 1000 },
  { name: "HTTP/2 with TLS", tls: true, flags: ["-http2"], rate: 1000 },
  { name: "New TLS connections", tls: true, flags: ["-http2=false", "-keepalive=false"], rate: 200 },
  { name: "JWT", tls: false, flags: [], rate: 1000, needsToken: true },
];
