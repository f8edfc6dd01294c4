/**
 * The template functions that publish and read values: `shared.*` in incremental snippets, `incremental_*` in root
 * templates. A cell is a named key-value table in a snippet group.
 *
 * A group is a set of incremental snippets that publish values together, for other templates to read. A root template
 * produces a whole file or Kubernetes objects.
 */
import { deepFreeze } from "../../stores/index.ts";
import { bytesOfText, type HostMethod, plainJson, TemplateFault } from "../../templating/index.ts";
import type { Placeholders } from "../../templating/types.ts";
import type { FragmentSlot } from "../assembly/segments.ts";
import { publishes } from "../compile/components.ts";
import type { Run } from "../graph/run.ts";
import { Dependency } from "../state/dependency-index.ts";
import { NONE, partId } from "../state/nodes.ts";
import { cellKey } from "../state/publications.ts";

type Methods = Readonly<Record<string, HostMethod>>;

function checkedCell(group: string, cell: string, unique = false): string {
  if (cell === "") throw new TemplateFault("the cell name is empty", "give the cell a name");
  return cellKey(group, cell, unique);
}

/** The key of a cell in the running snippet's own group. */
export function ownCell(run: Run, cell: string, unique = false): string {
  return checkedCell(run.job.component!.group, cell, unique);
}

/** Checks that the run may read the group, and returns the key of the cell. */
function readableCell({ job: { component }, scope, sequence }: Run, group: string, cell: string): string {
  if (component === undefined) {
    const members = scope.program.declaredGroups.get(group);
    if (!publishes(members)) {
      throw new TemplateFault(
        `no incremental snippet publishes values in a group ${JSON.stringify(group)}`,
        "give a snippet incremental.group and the effect publishValue",
      );
    }
    if (!members![0]!.isFunction) sequence?.read(group);
  } else if (!component.consumes.has(group)) {
    throw new TemplateFault(
      `snippet ${component.name} reads group ${JSON.stringify(group)} without declaring it`,
      "add the group to incremental.consumes or incremental.optionalConsumes",
    );
  }
  return checkedCell(group, cell);
}

function readValues(run: Run, group: string, cell: string): readonly unknown[] {
  const key = readableCell(run, group, cell);
  const { cellValues, graph } = run.scope;
  if (!cellValues.has(key)) {
    cellValues.set(
      key,
      graph.publications.byOwner(key).map(({ value }) => value),
    );
  }
  const values = cellValues.get(key)!;
  if (!run.reads.has(Dependency.cell + key)) run.selectedValues += values.length;
  run.reads.add(Dependency.cell + key);
  // The values are frozen, but the caller may sort its own list.
  return values.slice();
}

/**
 * Implements `shared.SelectEach`. An object's own instance gets the first value, so that a single value needs no second
 * run. Each further value gets a part, which does not depend on the cell's other values.
 */
function readOwnValue(run: Run, group: string, cell: string): readonly unknown[] {
  const { id } = run.job;
  if (id.kind !== "instance" || run.parts !== undefined) {
    const misuse = id.kind === "instance" ? "twice in one run" : "in a function";
    throw new TemplateFault(`shared.SelectEach is called ${misuse}`, "use shared.SelectValues");
  }
  const key = readableCell(run, group, cell);
  const { publications } = run.scope.graph;
  if (id.part !== undefined) {
    run.parts = NONE;
    run.reads.add(Dependency.winner + id.part.key);
    // An instance that failed keeps its earlier parts, whose values may be gone.
    const winner = publications.winner(id.part.key);
    run.requestedBy = winner?.owner;
    return winner === undefined ? [] : [winner.value];
  }
  run.reads.add(Dependency.cell + key);
  const [first, ...others] = publications.byOwner(key);
  run.requestedBy = first?.owner;
  run.parts = others.map((winner) => partId(id, winner));
  return first === undefined ? [] : [first.value];
}

function readCount(run: Run, group: string, cell: string): number {
  const key = readableCell(run, group, cell);
  run.reads.add(Dependency.count + key);
  return run.scope.graph.publications.stats(key).count;
}

function textCell(run: Run, group: string, cell: string): string {
  const key = readableCell(run, group, cell);
  run.reads.add(Dependency.cellIsText + key);
  if (run.scope.graph.publications.stats(key).nonText > 0) {
    throw new TemplateFault(
      `cell ${JSON.stringify(cell)} of group ${JSON.stringify(group)} has a value that is not a string`,
      "publish only strings there, or read the cell with incremental_values",
    );
  }
  return key;
}

function readText(run: Run, cell: string, separator: string): string {
  run.reads.add(Dependency.cell + cell);
  return run.scope.graph.publications
    .byRank(cell)
    .map(({ value }) => value as string)
    .join(separator);
}

/** Lets a root template look at the text of `incremental_ranked_text_fragment`. Only then does it depend on the cell. */
export function fragmentPlaceholders(run: Run): Placeholders {
  const { tokens } = run.recorder;
  const texts = new Map<string, string>();
  const textOf = ({ key, cell, separator }: FragmentSlot): string => {
    if (!texts.has(key)) texts.set(key, readText(run, cell, separator));
    return texts.get(key)!;
  };
  return {
    exist: () => tokens.hasFragments,
    resolve: (text) => tokens.resolveFragments(text, textOf),
    mayBeEmpty: (text) => tokens.hasOnlyFragments(text),
  };
}

export function publicationFunctions(current: () => Run): Methods {
  const text = (group: string, cell: string, separator = ""): string =>
    readText(current(), textCell(current(), group, cell), separator);
  const placeholder = (group: string, name: string, separator = ""): string => {
    const cell = textCell(current(), group, name);
    return current().recorder.tokens.make({ kind: "fragment", key: cell + separator, cell, separator });
  };
  return {
    incremental_values: (group: string, cell: string) => readValues(current(), group, cell),
    incremental_value_count: (group: string, cell: string) => readCount(current(), group, cell),
    incremental_ranked_fragments: text,
    incremental_ranked_fragments_join: text,
    incremental_ranked_text_fragment: placeholder,
    incremental_ranked_text_fragment_join: placeholder,
    incremental_ranked_fragment_bytes: (group: string, cell: string) => bytesOfText(text(group, cell)).length,
  };
}

export function publicationMethods(current: () => Run): Methods {
  const publish = (call: string, cell: string, key: string, rank: string, value: unknown): string => {
    const run = current();
    run.require("publishValue", call);
    if (typeof value === "string") run.recorder.tokens.forbid(value, "a published value");
    run.recorder.publish(
      ownCell(run, cell),
      key,
      rank,
      typeof value === "string" ? value : deepFreeze(plainJson(value)),
    );
    return "";
  };
  return {
    Publish: (cell: string, key: string, value: unknown) => publish("shared.Publish", cell, key, "", value),
    PublishRanked(cell: string, key: string, rank: string, value: unknown): string {
      if (rank === "") {
        throw new TemplateFault(
          "shared.PublishRanked: the rank is empty",
          "use shared.Publish for values without a rank",
        );
      }
      return publish("shared.PublishRanked", cell, key, rank, value);
    },
    Unique(cell: string, key: string, text: string): string {
      const run = current();
      if (run.job.component!.effects.has("backendPlan")) {
        throw new TemplateFault(
          "a snippet with the backendPlan effect cannot use shared.Unique",
          "backends are already unique by name; move other text to a snippet of its own",
        );
      }
      run.recorder.uniques.push(run.recorder.publish(ownCell(run, cell, true), key, "", text));
      return "";
    },
    Select(group: string, cell: string, name: string): readonly [unknown, boolean] {
      const run = current();
      const key = readableCell(run, group, cell) + name;
      run.reads.add(Dependency.winner + key);
      const winner = run.scope.graph.publications.winner(key);
      return [winner?.value ?? null, winner !== undefined];
    },
    SelectValues: (group: string, cell: string) => readValues(current(), group, cell),
    SelectEach: (group: string, cell: string) => readOwnValue(current(), group, cell),
    Count: (group: string, cell: string) => readCount(current(), group, cell),
  };
}
