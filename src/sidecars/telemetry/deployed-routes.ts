/** Finds the deployed routes in HAProxy's map files. */
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { findRoutes } from "../../common/route-format.ts";

const OWNER = /^[\w.-]+\/[\w.-]*\/[\w.-]+/;

/**
 * Returns KIND/NAMESPACE/NAME of each route. Files are read in chunks, so that the process keeps receiving HAProxy's
 * request records meanwhile.
 */
export async function readDeployedRoutes(mapsDir: string): Promise<Set<string>> {
  const routes = new Set<string>();
  const scan = (text: string): void => {
    for (const { id } of findRoutes(text)) {
      const owner = OWNER.exec(id)?.[0];
      if (owner !== undefined) routes.add(owner);
    }
  };
  for (const name of await readdir(mapsDir)) {
    if (!name.endsWith(".map")) continue;
    let partialLine = "";
    for await (const chunk of createReadStream(join(mapsDir, name), "latin1")) {
      const text = partialLine + (chunk as string);
      const end = text.lastIndexOf("\n") + 1;
      scan(text.slice(0, end));
      partialLine = text.slice(end);
    }
    scan(partialLine);
  }
  return routes;
}
