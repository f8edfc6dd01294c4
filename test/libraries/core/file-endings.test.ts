import { test } from "uvu";
import * as assert from "uvu/assert";
import { Libraries } from "../harness/index.ts";

test("each general file of the libraries ends its last line, even if the operator's text does not", async () => {
  const { files } = await new Libraries({
    libraries: ["spoa-hub"],
    extraContext: { spoaHub: { address: "127.0.0.1:12345", files: { words: "one" } } },
    files: { "400.http": { template: "HTTP/1.1 400 Bad Request\nContent-Length: 3\n\nno" } },
  }).render();
  assert.match(files.get("general/400-close.http"), /\n\nno\n$/);
  assert.is(files.get("general/spoa-hub-words"), "one\n");
  for (const [path, text] of files) if (path.startsWith("general/")) assert.ok(text.endsWith("\n"), path);
});

test.run();
