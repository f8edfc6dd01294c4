/** A server with the Go implementation of gRPC, built from node/tools/grpc-server. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./programs.ts";
import { goSourceVersion, provideGoProgram } from "./real-node.ts";

const NAME = "grpc-server";

export const grpcServer = (): string => join(cacheFolder(NAME, goSourceVersion(NAME)), NAME);

export const missingGrpcServer = (): string | undefined =>
  existsSync(grpcServer()) ? undefined : "needs grpc-server, which is built with Go";

export async function provideGrpcServer(log: (line: string) => void): Promise<void> {
  const built = await provideGoProgram(NAME, goSourceVersion(NAME), NAME, ".");
  if (typeof built !== "string") log(`grpc-server is unavailable: ${built.reason}`);
}
