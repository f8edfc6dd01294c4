/** Tests that `npm run check libraries` reports each kind of unknown name with its location. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { checkNames } from "../../../tools/lint/libraries/names.ts";
import { parseLibraryFile } from "../../../tools/lint/libraries/sources.ts";

const FILES = {
  "a.yaml": `templatingSettings:
  extraContext:
    annotationSettings: {staff-only: {}}
    routeSteps: {greet: {fields: "greeting times:int"}, wave: {fields: hand, native: true, nativeFields: hand}}
templateSnippets:
  example:
    template: |
      {%% origin := map[string]any{"security": s["staff-only"]}
        origin["isChecked"] = origin.security
        show origin.isChecked, item.metadata.namespace, item | dig_string("none", "spec", "ingressClassName")
        show LoadLua("first.lua", ""), LoadLua("second.lua", "") %%}
`,
  "first.lua": `R.request = {}
function R.say(text) return { spoken = text .. "R.quoted" } end -- R.commented
`,
  "second.lua": `R.request.wave = R.say
function R.request.greet(_, step)
  return R.say(step.greeting).spoken
end
`,
};

const check = (from = "", to = "") =>
  checkNames(Object.entries(FILES).map(([path, text]) => parseLibraryFile(path, text.replace(from, to)))).join("\n");

test("declared names, strings and comments are accepted", () => assert.is(check(), ""));

for (const [subject, from, to, message] of [
  ["a misspelled key", ".security", ".securty", /^a.yaml:9: the field "securty" is read.*write "security"/],
  ["a misspelled assignment", '"isChecked"', '"isCheked"', /^a.yaml:9: the field "isCheked" is written/],
  ["a misspelled Kubernetes field", ".namespace", ".namespac", /^a.yaml:10: the field "namespac"/],
  ["a misspelled argument of dig_string", '"spec"', '"spce"', /^a.yaml:10: the field "spce"/],
  ["an undeclared setting", '"staff-only"', '"staf-only"', /^a.yaml:8: .* the setting "staf-only"/],
  ["an unknown shared member", "return R.say", "return R.spoken", /^second.lua:3: no Lua file defines R.spoken/],
  ["another step's field", "step.greeting", "step.hand", /^second.lua:3: the step greet has no field "hand"/],
  ["a handler without a step", "request.greet", "request.greets", /^second.lua:2: the catalog has no step "greets"/],
  ["a Lua field that nothing sets", ".spoken", ".spokn", /^second.lua:3: nothing sets the field "spokn"/],
  ["a new field of a native step", "fields: hand", "fields: hand speed:int", /^a.yaml:4: .* "speed" of the step wave/],
  ["a native field that its step lacks", "Fields: hand", "Fields: hand foot", /^a.yaml:4: .* has no field "foot"/],
  ["a wrong load order", /first(.*)second/, "second$1first", /^a.yaml:11: second.lua reads R.say while it loads/m],
]) {
  test(`${subject} is reported`, () => assert.match(check(from, to), message));
}

test.run();
