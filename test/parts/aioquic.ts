/** An HTTP/3 client for tests: Python's aioquic. */
import { findPython, providePython } from "./python.ts";

const PACKAGE = { name: "aioquic", version: "1.7.2" };

export const aioquicPython = (): string | undefined => findPython(PACKAGE);

/** The skip reason for tests that need it, if it is not installed. */
export const missingAioquic = (): string | undefined =>
  aioquicPython() === undefined ? "needs Python 3.10 or newer with venv, and its package aioquic" : undefined;

export const provideAioquic = (log: (line: string) => void): Promise<void> => providePython(PACKAGE, log);
