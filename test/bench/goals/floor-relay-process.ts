/**
 * A minimal stand-in for the controller, used as the latency baseline. It posts each line from a socket to the agent's
 * stand-in.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { Pool } from "undici";

export interface FloorRelaySettings {
  readonly host: string;
  readonly linePort: number;
  readonly agent: string;
  readonly tlsFolder: string;
  readonly serverName: string;
}

const { host, linePort, agent, tlsFolder, serverName } = JSON.parse(process.argv[2]!) as FloorRelaySettings;
const read = (name: string): string => readFileSync(join(tlsFolder, name), "utf8");
const pool = new Pool(`https://${agent}`, {
  connections: 1,
  keepAliveTimeout: 600_000,
  connect: {
    cert: read("tls.crt"),
    key: read("tls.key"),
    ca: read("ca.crt"),
    servername: serverName,
    minVersion: "TLSv1.3",
  },
});

/**
 * Posts the commands and forwards the response to the parent for diagnosis. The parent checks success by polling
 * HAProxy.
 */
async function relay(commands: string): Promise<void> {
  const answer = await pool.request({ method: "POST", path: "/", body: commands });
  process.send!(await answer.body.text());
}

// The lines arrive over TLS, as watch events do.
const socket = connect({ host, port: linePort, ca: read("ca.crt"), servername: serverName, minVersion: "TLSv1.3" });
socket.setNoDelay(true);
let rest = "";
socket.setEncoding("utf8").on("data", (text: string) => {
  const parts = (rest + text).split("\n");
  rest = parts.pop() ?? "";
  for (const commands of parts) void relay(commands);
});
// Complete the first TLS handshake during startup, as the real controller does.
socket.once("secureConnect", () => void relay("show version"));
process.on("disconnect", () => process.exit());
