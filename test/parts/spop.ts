/** A third-party SPOP library for tests: Python's haproxyspoa. */
import { findPython, providePython } from "./python.ts";

const PACKAGE = { name: "haproxyspoa", version: "0.0.1" };

export const spopPython = (): string | undefined => findPython(PACKAGE);

export const provideSpop = (log: (line: string) => void): Promise<void> => providePython(PACKAGE, log);
