-- Decodes what route/steps.yaml and route/model.yaml encode.

local R = Routes

local function decode_step(text)
  local words = {}
  for word in (text .. ","):gmatch("([^,]*),") do words[#words + 1] = R.decode(word) end
  local definition = R.catalog[words[1]] or R.fail("unknown_step")
  if R.find_step_problem(words[1]) then R.fail("missing_handler") end
  local step = { step = words[1], text = text, guard = definition.guard, is_check = R.is_check(words[1]) }
  step.is_pending = step.guard and R.awaits_feature(words[1])
  for i, field in ipairs(definition.fields) do
    local name, type, value = field[1], field[2], words[i + 1] or ""
    if type == "int" then
      step[name] = math.tointeger(tonumber(value)) or R.fail("invalid_step")
    elseif type == "bool" then
      step[name] = value == "true"
    elseif type == "rest" then
      step[name] = table.move(words, i + 1, #words, 1, {})
    else
      step[name] = value
    end
  end
  return step
end

R.decode_step = decode_step

-- "@ID/COUNT" stands for a text that is stored in several map entries.
function R.stored_text(text)
  local id, count = text:match("^@(%x+)/(%d+)$")
  if not id then return text end
  local parts = {}
  for i = 1, tonumber(count) do parts[i] = R.data:lookup(id .. "/" .. (i - 1)) or R.fail("route_changed", 503) end
  return table.concat(parts)
end

-- Access checks that no authorize step follows must all pass.
local function authorize_remaining_checks(chain)
  for i = #chain, 1, -1 do
    if chain[i].step == "authorize" then return end
    if chain[i].is_check then return table.insert(chain, i + 1, decode_step("authorize,all")) end
  end
end

-- Returns the list of steps, with `last_guard` (a position) and `named` (the last step of each name).
R.decode_chain = R.memoize(function(text)
  local chain = { last_guard = 0, named = {} }
  for entry in R.stored_text(text):gmatch("[^!]+") do chain[#chain + 1] = decode_step(entry) end
  authorize_remaining_checks(chain)
  R.plan_identity(chain)
  for i, step in ipairs(chain) do
    chain.named[step.step] = step
    if step.guard then chain.last_guard = i end
    if i > 1 and chain[i - 1].step == "path_as_sent" then step.is_path_as_sent = true end
  end
  return chain
end)

-- The chains of a step that chooses among backends with steps of their own.
function R.choice_chains(step)
  local layout, chains = R.catalog[step.step].choice, {}
  for i, value in ipairs(layout[1] and step.choices or {}) do
    if layout[(i - 1) % #layout + 1][2] == "steps" then chains[#chains + 1] = R.decode_chain(value) end
  end
  return chains
end

function R.decode_route(value)
  local backend, id, flags, steps = value:match("^[^:]*:?([^:]*):?([^:]*):?([^:]*):?([^:]*)")
  return { backend = backend, id = id, flags = flags, steps = steps }
end

-- The route then runs all its phases in Lua.
function R.encode_route(backend, id, flags, steps)
  return ("BACKEND:%s:%s:%s:%s:paf"):format(backend, id, flags, steps ~= "" and steps or "!")
end
