-- Gives a request for a Gateway's wildcard to the Ingresses if one of them keeps its host as an alias.

local R = Routes
local aliases = Map.new(..., Map._str)

local function is_alias(wildcard, host)
  local counts = {}
  for number = 0, math.maxinteger do
    local namespace, condition = (aliases:lookup(wildcard .. number) or ""):match("^([^:]+):(.*)")
    if not namespace then return false end
    local step = R.decode_step(R.stored_text(condition):match("[^!]+"))
    if R.test_regex(counts, namespace, R.anywhere(step.pattern), host) then return true end
  end
end

core.register_action("shared_alias", { "http-req" }, function(txn)
  local host = txn:get_var("txn.host")
  R.catch(function()
    if #host <= 253 and is_alias(txn:get_var("txn.haptic_wildcard"), host) then
      txn:set_var("txn.host_server", "Ingress")
    end
  end)
end)
