// The Node flags and environment for HAPTIC, used by bin/haptic.mjs and by code that starts a HAPTIC process directly.
// This is plain JavaScript, because an old Node must be able to parse it.
import { existsSync } from "fs";
import os from "os";

function processors() {
  return os.availableParallelism === undefined ? os.cpus().length : os.availableParallelism();
}

/** These end after one result, so their time counts for more than their memory and their pauses. */
const BATCH_COMMANDS = new Set(["convert", "diff", "explain", "migrate-check", "render", "routes", "test"]);

/** For the process's memory outside the heap, the validation tests, `haproxy -c` and the files that it checks. */
const CONTROLLER_RESERVE_MIB = 512;

/**
 * The controller's heap in a container with this memory limit, both in MiB. Node would take half.
 *
 * @param {number} limit
 * @returns {number}
 */
export function controllerHeapMiB(limit) {
  return Math.floor(Math.max(limit / 2, Math.min((limit * 2) / 3, limit - CONTROLLER_RESERVE_MIB)));
}

/** None without a container's limit, or if the user has chosen a size. */
function controllerHeapFlags() {
  const limit = process.constrainedMemory === undefined ? 0 : process.constrainedMemory();
  const isChosen = /--max[-_]old[-_]space[-_]size/.test(process.env.NODE_OPTIONS || "");
  if (isChosen || !limit || limit >= os.totalmem()) return [];
  return ["--max-old-space-size=" + controllerHeapMiB(limit / 2 ** 20)];
}

/**
 * Returns the Node flags for a command. Source maps stay off: Node would keep them in memory (18 MiB), and type
 * stripping preserves lines and columns anyway.
 *
 * @param {string | undefined} command The first argument: `run`, `agent`, …
 * @returns {string[]}
 */
export function nodeFlags(command) {
  const flags = [
    // Templates are compiled with vm.compileFunction in an isolated context. Nothing else may turn text into code.
    "--disallow-code-generation-from-strings",
    "--disable-proto=throw",
    // By default, Node starts four threads for garbage collection and compilation. On two processors, they would starve
    // the main thread and HAProxy while the heap is marked (30 ms).
    "--v8-pool-size=" + Math.max(1, Math.min(4, processors() - 1)),
  ];
  if (BATCH_COMMANDS.has(command || "")) {
    // If collections are slow, V8 would abort at four fifths of the heap, before a render can report that it is full.
    flags.push("--no-detect-ineffective-gcs-near-heap-limit");
    return flags.concat("--min-semi-space-size=16", "--max-semi-space-size=16");
  }
  // An agent runs in every HAProxy pod and has little to do, so its flags favor low memory. That saves 10 MiB.
  const isAgent = command === "agent";
  // A small young generation shortens scavenge pauses from 13 ms to 4 ms.
  flags.push("--max-semi-space-size=" + (isAgent ? 1 : 4));
  // Under many changes, the agent's 12 MiB heap would grow to 40 MiB before V8 collects it, although a collection takes
  // only 5 ms. With --expose-gc, the agent collects its young generation itself while it is idle.
  if (isAgent) flags.push("--no-turbofan", "--heap-growing-percent=20", "--expose-gc");
  // V8 would mark the whole heap whenever it has grown by a tenth. At 10,000 routes, that is every tenth change, and
  // the incremental marking delays other work. After a few quiet seconds, V8's memory reducer would compact the heap,
  // which delays a change that arrives just then by up to 130 ms.
  else flags.push("--heap-growing-percent=40", "--no-memory-reducer");
  // The controller compacts its heap itself, rarely and only while it is idle.
  if (command === "run" || command === "trial") flags.push("--expose-gc", ...controllerHeapFlags());
  return flags;
}

/**
 * Adds glibc malloc settings that reduce memory use. glibc gives each thread its own arena and rarely releases it, but
 * Node's worker threads need none. It also cannot release free space between live allocations: short-lived buffers left
 * 70 MiB of such holes in a controller with 10,000 routes, and 20 MiB in the agent. Allocations of 8 KiB or more
 * therefore get their own mapping, up to a maximum count, because the kernel limits the number of mappings.
 *
 * @param {string | undefined} command
 * @param {Record<string, string | undefined>} environment
 * @returns {Record<string, string | undefined>} A copy with the settings added. Existing values take precedence.
 */
export function withMallocSettings(command, environment) {
  if (BATCH_COMMANDS.has(command || "")) return Object.assign({}, environment);
  return Object.assign(
    { MALLOC_ARENA_MAX: "2", MALLOC_MMAP_THRESHOLD_: "8192", MALLOC_MMAP_MAX_: "16384" },
    environment,
  );
}

/** A background thread returns free pages after a second. Transparent huge pages would keep them resident. */
const JEMALLOC_SETTINGS = "narenas:1,dirty_decay_ms:1000,muzzy_decay_ms:0,background_thread:true,thp:never";

/**
 * Makes the controller use the jemalloc library that the image names in HAPTIC_JEMALLOC. Unlike glibc, it returns the
 * memory that V8's compilers have freed. It is used only on x64, because on arm64 it aborts if the kernel has larger
 * pages than it was built for. src/main.ts keeps it from child processes.
 *
 * @param {string | undefined} command
 * @param {Record<string, string | undefined>} environment
 * @returns {Record<string, string | undefined>}
 */
export function withJemalloc(command, environment) {
  const library = environment.HAPTIC_JEMALLOC;
  const isUsable = process.arch === "x64" && library !== undefined && existsSync(library);
  if (command !== "run" || !isUsable || environment.LD_PRELOAD) return environment;
  return Object.assign({ MALLOC_CONF: JEMALLOC_SETTINGS }, environment, { LD_PRELOAD: library });
}
