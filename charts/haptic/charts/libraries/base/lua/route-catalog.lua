-- Reads the step catalog (route/step-catalog.yaml), and checks its entries against the handlers that are loaded.

local R = Routes
local TRAITS = {
  c = "condition", d = "data_only", e = "enforced_by_rules", g = "guard", k = "check", p = "prepares",
  r = "edits_response", s = "calls_service",
}

-- The script of an optional feature adds its name to R.features.
R.catalog, R.features = {}, {}

local function read_fields(text)
  local fields = {}
  for name, type in text:gmatch("([%w_]+):?(%a*)") do fields[#fields + 1] = { name, type } end
  return fields
end

for name, traits, fields, choice, credential, feature in R.step_table:gmatch("(%S+) (%S+) (.-)|(.-)|(.-)|([^\n]*)") do
  local entry = { fields = read_fields(fields), choice = read_fields(choice), credential = credential }
  entry.feature = feature
  for letter in traits:gmatch("%a") do entry[TRAITS[letter]] = true end
  R.catalog[name] = entry
end

-- A route can get a step before the reload that loads the script of its feature.
function R.awaits_feature(name)
  local feature = R.catalog[name].feature
  return feature ~= "" and not R.features[feature]
end

function R.is_check(name) return R.catalog[name].check or R.check[name] ~= nil end

local function missing_phase(name, entry)
  if entry.condition then return not R.condition[name] and "condition" end
  if entry.prepares and not R.prepare[name] then return "prepare" end
  if entry.edits_response and not R.response[name] then return "response" end
  if R.is_check(name) then return not R.check[name] and "check" end
  if entry.data_only or entry.enforced_by_rules then return nil end
  local only_prepares = entry.prepares and not entry.guard and not entry.choice[1]
  return not only_prepares and not R.request[name] and "request"
end

-- Returns why the step would be skipped, or nil.
function R.find_step_problem(name)
  local entry = R.catalog[name]
  if R.is_check(name) and not entry.guard then
    return ("The route step %s is an access check. Set guard: true in extraContext.routeSteps."):format(name)
  end
  local phase = not R.awaits_feature(name) and missing_phase(name, entry)
  if not phase then return nil end
  local advice = "Define Routes.%s.%s in Lua, or set dataOnly or enforcedByRules in extraContext.routeSteps."
  return ("The route step %s has no handler. " .. advice):format(name, phase, name)
end
