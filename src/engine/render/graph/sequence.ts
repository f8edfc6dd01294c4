/**
 * Checks that a root template renders each snippet group completely, in name order, and after the groups that it
 * consumes.
 *
 * A root template produces a whole file or Kubernetes objects. A group is a set of incremental snippets that publish
 * values together, for other templates to read.
 */
import { TemplateFault } from "../../templating/index.ts";
import { describeGroupFix } from "../compile/components.ts";
import type { Program } from "../compile/program.ts";
import type { SnippetUsage } from "../state/nodes.ts";

export class GroupSequence {
  readonly #program: Program;
  readonly #completedInMain: (group: string) => boolean;
  /** The number of members rendered so far, for each group that is partly rendered. */
  readonly #partlyRendered = new Map<string, number>();
  readonly #usage = { mounted: new Set<string>(), completedGroups: new Set<string>(), readGroups: new Set<string>() };

  constructor(program: Program, completedInMain: (group: string) => boolean) {
    this.#program = program;
    this.#completedInMain = completedInMain;
  }

  /** Records that the root template renders this snippet. Throws if the snippet is out of sequence. */
  mount(snippet: string): void {
    const { components, functions, groups } = this.#program;
    if (functions.has(snippet)) {
      throw new TemplateFault(
        `the function ${snippet} cannot be rendered`,
        "use shared.Call in an incremental snippet",
      );
    }
    const { group, consumes } = components.get(snippet)!;
    const members = groups.get(group)!;
    const position = this.#partlyRendered.get(group) ?? 0;
    if (members[position]!.name !== snippet) throw this.#outOfSequence(group, `${snippet} is rendered`);
    for (const producer of consumes) {
      if (this.#partlyRendered.has(producer)) {
        throw this.#outOfSequence(producer, `its consumer ${snippet} is rendered`);
      }
      if (groups.has(producer) && !this.#usage.completedGroups.has(producer) && !this.#completedInMain(producer)) {
        throw new TemplateFault(
          `${snippet} is rendered before group "${producer}", which it consumes`,
          "render that group earlier in this root template, or in haproxy.cfg",
        );
      }
    }
    this.#usage.mounted.add(snippet);
    this.#partlyRendered.set(group, position + 1);
    if (position + 1 < members.length) return;
    this.#partlyRendered.delete(group);
    this.#usage.completedGroups.add(group);
  }

  /** All snippets run before any root template, so a read gets all of the group's values wherever it stands. */
  read(group: string): void {
    this.#usage.readGroups.add(group);
  }

  finish(): SnippetUsage {
    const [group] = this.#partlyRendered.keys();
    if (group !== undefined) throw this.#outOfSequence(group, "the template ends");
    return this.#usage;
  }

  #outOfSequence(group: string, event: string): TemplateFault {
    const names = this.#program.groups.get(group)!.map(({ name }) => name);
    return new TemplateFault(
      `group "${group}" expects ${names[this.#partlyRendered.get(group) ?? 0]} next, but ${event}`,
      describeGroupFix(group, names),
    );
  }
}
