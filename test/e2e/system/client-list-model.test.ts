// runner: tier full
// runner: limit 900 s
// runner: seeds 2
/**
 * Plays sources that are slow, fail, break off, turn empty and move, with restarts, failovers and edits of the
 * configuration. Each verdict must be that of a model, before or after the change under way.
 * `HAPTIC_SCENARIOS=FIRST-LAST` selects seeds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { suite } from "uvu";
import { configMap } from "../../libraries/annotations/fixtures.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { generator, sampleOf, whole } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { scenarioSeeds } from "../../support/tier.ts";
import { ModelList, type Source } from "./client-list-model.ts";
import { responses } from "./issuer.ts";
import { awaitStatuses, down, failingReads, fromUrl, PROXY, whileStatusesHold } from "./list-clients.ts";
import { clusterObjects, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const ROUNDS = 3;
/** Enough lines for the controller to merge the list in the background. */
const PADDING = Array.from({ length: 2_500 }, (_, index) => `10.0.${index >> 8}.${index & 255}\n`).join("");
const OUTAGES = [
  down,
  (response) => response.writeHead(401).end(),
  (response) => response.end("<h1>Maintenance</h1>"),
  (response) => response.end("198.51.100.64/2"),
  (response) => response.write("192.0.2.1\n", () => response.destroy()),
];

class Scenario {
  readonly lists = [new ModelList("ann", "deny"), new ModelList("bob", "allow")];
  readonly #clientLists = {};
  readonly #unreadable = new Set<string>();
  readonly system = new System({
    libraries: ["client-lists"],
    extraContext: { clientLists: this.#clientLists, trustedProxies: [PROXY] },
    wrapClient: failingReads(this.#unreadable),
  });
  readonly #random: () => number;
  #edits = 0;

  constructor(random: () => number) {
    this.#random = random;
  }

  /** Each step changes the model, and returns the function that does the same to the system, unless it does not apply. */
  readonly steps = {
    answer: (list) => this.#answer(list, this.#pick(list.sources), false),
    turnEmpty: (list) => this.#answer(list, this.#pick(list.sources), true),
    fail: (list) => {
      // A controller that has seen an ignored empty answer applies it once another source has addresses.
      const source = this.#pick(list.sources.filter((each) => !list.isIgnored(each)));
      if (source === undefined) return undefined;
      source.addresses = undefined;
      list.update();
      return () => this.#publish(source);
    },
    addSource: (list) => list.sources.length < 3 && this.#edit(list, [...list.sources, this.#pickUnused(list)]),
    removeSource: (list) => list.sources.length > 1 && this.#edit(list, this.#withoutOne(list)),
    moveSource: (list) => this.#edit(list, [...this.#withoutOne(list), this.#pickUnused(list)]),
    changeAction: (list) => this.#edit(list, [this.#pickUnused(list)], list.action === "deny" ? "allow" : "deny"),
    restart: (list) => async () => {
      // An allow list would close.
      const hidden = list.action === "deny" ? list.sources.filter((source) => list.hasAnswer(source)) : [];
      for (const { name } of hidden) this.#unreadable.add(name);
      await this.system.restartAll();
      await this.system.settle();
      this.#unreadable.clear();
    },
    failOver: () => async () => {
      const { name } = await this.system.leader();
      await this.system.stopReplica(name, this.#pick(["kill", "terminate"]));
      await this.system.startReplica(name);
    },
  };

  async start(): Promise<void> {
    for (const list of this.lists) {
      list.define([list.pool[0]], list.action);
      responses[`/${list.pool[0].name}`] = down;
    }
    this.#declareLists();
    await this.system.start([
      ...(await clusterObjects()),
      ...["ann", "bob", "marker"].flatMap((name) => [
        ...workload(name),
        ingress(name, "site", ["/"], { "client-lists": name }),
      ]),
      configMap("marker-0", { list: "192.0.2.0" }),
    ]);
  }

  async play(step: string, list: ModelList): Promise<void> {
    for (const each of this.lists) each.forgetEarlierVerdicts();
    const change = this.steps[step](list);
    if (!change) return;
    const allowed = Object.assign({}, ...this.lists.map((each) => each.recentVerdicts));
    await whileStatusesHold(this.system, allowed, async () => {
      await change();
      await this.#awaitDownloads();
      await awaitStatuses(this.system, Object.assign({}, ...this.lists.map((each) => each.verdicts)));
      await this.system.settle();
    });
  }

  #pick(items) {
    return items[whole(this.#random, items.length)];
  }

  #withoutOne({ sources }: ModelList): Source[] {
    return sampleOf(this.#random, sources, sources.length - 1);
  }

  /** Half of them are down or missing. */
  #pickUnused(list: ModelList): Source {
    const source = this.#pick(list.pool.filter((each) => !list.sources.includes(each) && !list.hasAnswer(each)));
    source.addresses = this.#random() < 0.5 ? undefined : [source.clients[0]];
    return source;
  }

  #answer(list: ModelList, source: Source, isEmpty: boolean) {
    const other = source.clients.find((client) => !source.addresses?.includes(client));
    source.addresses = isEmpty
      ? []
      : [other, ...sampleOf(this.#random, [ModelList.SHARED_CLIENT], whole(this.#random, 2))];
    list.update();
    return () => this.#publish(source);
  }

  #edit(list: ModelList, sources: Source[], action = list.action) {
    const added = sources.filter((source) => !list.sources.includes(source));
    list.define(sources, action);
    return async () => {
      for (const source of added) this.#publish(source);
      this.system.put(configMap(`marker-${++this.#edits}`, { list: `192.0.2.${this.#edits}` }));
      this.#declareLists();
      this.system.configure({});
      await awaitStatuses(this.system, { [`marker.test 192.0.2.${this.#edits}`]: 403 });
    };
  }

  /** The list `marker` shows when an edit has arrived. */
  #declareLists(): void {
    const declare = ({ name, isUrl }) => (isUrl ? fromUrl(`/${name}`) : { configMap: `default/${name}` });
    for (const { name, action, sources } of this.lists) {
      this.#clientLists[name] = { action, routes: "named", sources: sources.map(declare) };
    }
    this.#clientLists.marker = { action: "deny", routes: "named", configMap: `default/marker-${this.#edits}` };
  }

  #publish({ name, isUrl, addresses }: Source): void {
    const padding = addresses?.length > 0 && this.#random() < 0.3 ? PADDING : "";
    const text = `${padding}${addresses?.join("\n")}\n`;
    const delayMs = this.#pick([0, 0, 1_200]);
    if (isUrl) {
      const answer = (response) => sleep(delayMs).then(() => response.end(text));
      responses[`/${name}`] = addresses === undefined ? this.#pick(OUTAGES) : answer;
    } else if (addresses === undefined) {
      this.system.remove(configMap(name, {}));
    } else {
      this.system.put(configMap(name, { list: text }));
    }
  }

  /** Waits until each controller has made a whole new attempt for each URL. */
  async #awaitDownloads(): Promise<void> {
    const read = () => [...this.system.replicas.values()].map(({ handle }) => handle.variables["httpSources"]());
    const before = read();
    await eventually("each URL was asked again", () =>
      read().every((sources, replica) =>
        sources.every(({ url, attempts }) => {
          const earlier = before[replica].find((source) => source.url === url)?.attempts ?? 0;
          return Math.abs(attempts - earlier) >= 2;
        }),
      ),
    );
  }
}

for (const seed of scenarioSeeds()) {
  const test = needing(suite(`seed ${seed}`), missingHaproxy("3.4"));
  test("each verdict is that of the sources' last accepted answers", async () => {
    const random = generator(seed);
    const scenario = new Scenario(random);
    const round = [...Object.keys(scenario.steps), "answer", "answer", "moveSource"];
    const played: string[] = [];
    try {
      await scenario.start();
      for (const step of Array.from({ length: ROUNDS }, () => sampleOf(random, round, round.length)).flat()) {
        const list = scenario.lists[whole(random, scenario.lists.length)];
        played.push(`${step}:${list.name}`);
        await scenario.play(step, list);
      }
    } catch (error) {
      const state = JSON.stringify(scenario.lists.map(({ action, sources }) => ({ action, sources })));
      throw new Error(`${error.message}\nafter ${played.join(" ")}\nwith ${state}`, { cause: error });
    } finally {
      await scenario.system.close();
    }
  });
  test.run();
}
