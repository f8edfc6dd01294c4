/** Compiles a configuration for a command. */
import { compileConfiguration, type RenderProgram, type RenderServiceOptions } from "../../engine/render/index.ts";
import { InputError } from "../../common/input-error.ts";
import { ofTemplate } from "./problems.ts";

/** Throws InputError if the templates do not compile. */
export async function compile(
  templates: Parameters<typeof compileConfiguration>[0] & Pick<RenderServiceOptions, "locateSetting">,
  options: Partial<RenderServiceOptions> = {},
): Promise<RenderProgram> {
  // A profile must not count the loading of a template as its time.
  const defaults = { locateSetting: templates.locateSetting, loadsOnDemand: options.profile === undefined };
  const program = await compileConfiguration(templates, { ...defaults, ...options });
  if (program.problems.length > 0) throw new InputError(program.problems.map(ofTemplate));
  return program;
}
