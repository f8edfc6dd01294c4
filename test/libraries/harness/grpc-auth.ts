/** A stand-in for a gRPC auth service. `routes/external-auth.test.ts` tests the protocol against a real one. */
import { type Backend, startBackend } from "./backend.ts";

/** A length-delimited Protocol Buffers field of fewer than 128 bytes. */
function field(number: number, ...parts: (string | Buffer)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([(number << 3) | 2, content.length]), content]);
}

/** `decide` gets the encoded CheckRequest as text. It allows the request by returning headers for the pod. */
export const startGrpcAuth = (
  name: string,
  decide: (request: string) => Record<string, string> | undefined,
  tls?: { cert: string; key: string },
): Promise<Backend> =>
  startBackend(name, {
    h2c: true,
    tls,
    handle({ body }, response) {
      const headers = decide(body);
      const options = Object.entries(headers ?? {}).map(([key, value]) => field(1, field(1, key), field(2, value)));
      const permissionDenied = field(1, Buffer.from([8, 7]));
      const message = headers ? field(3, ...options.map((option) => field(2, option))) : permissionDenied;
      response.setHeader("content-type", "application/grpc");
      response.addTrailers({ "grpc-status": "0" });
      response.end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]));
    },
  });
