// A validator sidecar for protocol version 1: rejects map entries whose host is outside the allowed domains.
// Usage: node validator.mjs SOCKET DOMAIN...
import { rmSync } from "node:fs";
import { createServer } from "node:net";

const MAX_FRAME_BYTES = 8 * 1024 * 1024;
const [socketPath, ...domains] = process.argv.slice(2);
if (domains.length === 0) {
  process.stderr.write("Usage: node validator.mjs SOCKET DOMAIN...\n");
  process.exit(2);
}

/** Replace this function with your own rules. */
function findErrors({ path, content }) {
  return content.split("\n").flatMap((text, index) => {
    const [host] = text.trim().split(/\s/);
    if (host === "" || host.startsWith("#") || domains.some((domain) => `.${host}`.endsWith(`.${domain}`))) return [];
    return { path, line: index + 1, column: 1, message: `host "${host}" is outside the allowed domains` };
  });
}

/** An error without a path tells the controller that the files were not validated. */
const protocolError = (message) => [{ path: "", line: 0, column: 0, message }];

function validate(body) {
  try {
    const { protocol_version: version, files } = JSON.parse(body);
    if (version !== 1) return protocolError(`protocol version ${version} not supported (max: 1)`);
    if (!files?.length) return protocolError("'files' array must be non-empty");
    return files.filter(({ kind }) => kind !== "data").flatMap(findErrors);
  } catch {
    return protocolError("request body is malformed");
  }
}

function frame(errors) {
  const result = errors.length > 0 ? "error" : "valid";
  const body = Buffer.from(JSON.stringify({ protocol_version: 1, result, warnings: [], errors: errors.slice(0, 100) }));
  const header = Buffer.alloc(4);
  header.writeUInt32BE(body.length);
  return Buffer.concat([header, body]);
}

function serve(socket) {
  let buffer = Buffer.alloc(0);
  socket.setTimeout(60_000, () => socket.destroy());
  socket.on("error", () => socket.destroy());
  socket.on("data", (chunk) => {
    buffer = Buffer.concat([buffer, chunk]);
    if (buffer.length < 4) return;
    const length = buffer.readUInt32BE();
    if (length > MAX_FRAME_BYTES) {
      socket.pause().end(frame(protocolError(`request frame exceeds maximum size of ${MAX_FRAME_BYTES} bytes`)));
    } else if (buffer.length >= 4 + length) {
      socket.write(frame(validate(buffer.toString("utf8", 4, 4 + length))));
      buffer = buffer.subarray(4 + length);
    }
  });
}

// The socket of a previous run survives a container restart.
rmSync(socketPath, { force: true });
createServer(serve).listen(socketPath, () => process.stdout.write(`Listening on ${socketPath}\n`));
process.on("SIGTERM", () => process.exit(0));
