/** Envoy's protocol messages and a gRPC server for tests: Python's xds-protos, which brings grpcio. */
import { findPython, providePython } from "./python.ts";

const PACKAGE = { name: "xds-protos", version: "1.85.0" };

export const xdsProtosPython = (): string | undefined => findPython(PACKAGE);

/** The skip reason for tests that need it, if it is not installed. */
export const missingXdsProtos = (): string | undefined =>
  xdsProtosPython() === undefined ? "needs Python 3.10 or newer with venv, and its package xds-protos" : undefined;

export const provideXdsProtos = (log: (line: string) => void): Promise<void> => providePython(PACKAGE, log);
