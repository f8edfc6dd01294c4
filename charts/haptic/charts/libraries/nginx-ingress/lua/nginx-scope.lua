-- Gives annotations the variables of the snippets, in the forms that snippets/variables.yaml writes.

local R = Routes
local N = R.nginx
local kinds = assert(R.variable_kinds, "your copy of route-variables.lua is outdated; copy it again")

function kinds.snippet(context, name)
  local state = context.txn:get_priv()
  if state.auth then N.set_auth_variables(context, state) end
  local value, from_client = N.expand(context, name:find("^%d") and state.auth_request or state, "${" .. name .. "}")
  return R.encode(value, "%c"), from_client
end

-- In the value of a query parameter of auth-url, it cannot add another parameter.
function kinds.snippetvalue(context, name) return R.encode(kinds.snippet(context, name), "[&;]") end

-- In the path of auth-url, the client's text stays within its segment.
function kinds.snippetpath(context, name)
  local value, from_client = kinds.snippet(context, name)
  if R.decode(from_client):find("[/\\?;]") or R.decode(value) == "." then R.fail("auth_url_variable", 400) end
  return value
end
