/** Compiles a configuration for a command. */
import { dataplaneOf } from "../../config/index.ts";
import { compileProgram, type RenderProgram, type RenderServiceOptions } from "../../render/index.ts";
import { InputError } from "../output/errors.ts";
import { ofTemplate } from "../output/problems.ts";
import type { Templates } from "./loading.ts";

/** Throws InputError. */
export async function compile(
  { spec, sources, strippedSnippets, schemas }: Templates,
  options: Partial<RenderServiceOptions> = {},
): Promise<RenderProgram> {
  const program = await compileProgram({
    spec,
    sources,
    strippedSnippets,
    schemas,
    dataplane: dataplaneOf(spec),
    ...options,
  });
  if (program.problems.length > 0) throw new InputError(program.problems.map(ofTemplate));
  return program;
}
