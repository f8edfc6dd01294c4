import { test } from "uvu";
import * as assert from "uvu/assert";
import { IDENTITY_VERSION, type Manifest } from "../../../../src/agent/api.ts";
import { checkManifest } from "../../../../src/agent/wire/validate.ts";
import { AgentRequestError } from "../../../../src/common/errors.ts";

const digest = "ab".repeat(32);
const block = { digest, size: 6 };
const file = { path: "general/a.txt", kind: "general", digest, size: 6, reload_on_change: false };
const manifest = {
  identity_version: IDENTITY_VERSION,
  plan_schema_version: 1,
  plan_id: "p2",
  token: { leader_epoch: 1, render_seq: 2 },
  expected_prev_plan_id: "p1",
  changed: [],
  removed: [],
  ops: [],
  in_place_ops: [],
  mode: "auto",
};
const patch = (splices: unknown) => ({ changed: [{ ...file, patch: { base_digest: digest, splices } }] });
const splice = { index: 0, remove: 1, insert: [block] };

const check = (more: object): void => checkManifest({ ...manifest, ...more } as unknown as Manifest, new Set());

test("the agent accepts a well-formed configuration update, whether it lists whole files or patches", () => {
  check({ changed: [{ ...file, blocks: [block] }] });
  check(patch([splice]));
  check({
    expected_prev_token: { leader_epoch: 1, render_seq: 1 },
    expected_worker_ops_plan_id: "p1",
    worker_ops_plan_id: "p2",
    validated_plan_id: "p1",
    ops: [{ kind: "map_del", path: "maps/a.map", key: "k" }],
  });
});

const wrong: Record<string, object> = {
  "blocks that are a number": { changed: [{ ...file, blocks: 5 }] },
  "blocks that are an object": { changed: [{ ...file, blocks: {} }] },
  "a block that is null": { changed: [{ ...file, blocks: [null] }] },
  "an out-of-range block size": {
    changed: [{ ...file, blocks: [{ digest, size: 2 ** 32 }] }],
  },
  "a patch without splices": { changed: [{ ...file, patch: {} }] },
  "a patch that is null": { changed: [{ ...file, patch: null }] },
  "a patch whose base digest is a number": { changed: [{ ...file, patch: { base_digest: 7, splices: [splice] } }] },
  "splices that are a number": patch(7),
  "a splice that is null": patch([null]),
  "a patch whose inserted blocks are not a list": patch([{ ...splice, insert: block }]),
  "a splice at a negative index": patch([{ ...splice, index: -1 }]),
  "a splice with a negative remove count": patch([{ ...splice, remove: -1 }]),
  "a splice at a fractional index": patch([{ ...splice, index: 0.5 }]),
  "a file that is a list": { changed: [[]] },
  "a path that is an object": { changed: [{ ...file, path: {} }] },
  "a removed path that is a number": { removed: [5] },
  "a removed path that is null": { removed: [null] },
  "an operation's path that is a number": { ops: [{ kind: "map_add", path: 5, key: "a", value: "b" }] },
  "files that are null": { changed: undefined, removed: undefined, files: null },
  "a path that is invalid Unicode": { removed: ["maps/\ud800"] },
  "a line break in its configuration ID": { plan_id: "a\nb" },
  "no plan_schema_version": { plan_schema_version: undefined },
  "an operation without its server": { ops: [{ kind: "server_enable", backend: "b" }] },
  "an operation whose server keywords are a number": {
    ops: [{ kind: "server_add", backend: "b", server: "s", address: "::1", keywords: 5 }],
  },
  "an operation whose weight is a text": {
    in_place_ops: [{ kind: "server_set_weight", backend: "b", server: "s", weight: "1" }],
  },
  "batches that are a number": { op_batches: 7 },
  "a batch that is an object": { op_batches: [{}] },
  "an empty batch of operations": { op_batches: [[]] },
  "an operation in a batch that is null": { op_batches: [[null]] },
  "40 extra batches of operations": {
    op_batches: Array.from({ length: 40 }, () => [{ kind: "map_replace", path: "maps/a" }]),
  },
  "a numeric plan_proof": { plan_proof: 7 },
  "a malformed expected_prev_plan_proof": { expected_prev_plan_proof: "abc" },
  "a null expected_worker_ops_plan_proof": { expected_worker_ops_plan_proof: null },
  "an object as worker_ops_plan_proof": { worker_ops_plan_proof: {} },
  "a list as validated_plan_proof": { validated_plan_proof: [] },
  "a previous token that is null": { expected_prev_token: null },
  "a previous token that is a text": { expected_prev_token: "1" },
  "a numeric ID of the worker's configuration": { expected_worker_ops_plan_id: 7 },
  "a numeric ID of the worker's next configuration": { worker_ops_plan_id: 7 },
  "a numeric ID of the validated configuration": { validated_plan_id: 7 },
};
for (const [name, more] of Object.entries(wrong)) {
  test(`the agent rejects an update manifest with ${name} as a client error`, () => {
    assert.throws(
      () => check(more),
      (error: unknown) => error instanceof AgentRequestError && error.status === 400,
    );
  });
}

test.run();
