-- What the checks for HTTP and gRPC auth services have in common.

local R = Routes
-- The controller names this backend in place of one that is not loaded yet.
local RELOAD_PENDING = "haptic-reload-pending"

-- Returns the body to send to the auth service, if any, or else nil and the reply that ends the check.
function R.begin_auth(txn, step)
  if step.backend == RELOAD_PENDING then return nil, R.reload_pending() end
  if (step.max_body or 0) > 0 then return R.request_body(txn, step.max_body) end
end

-- The reply when the auth service gave no verdict. A replaced worker can no longer accept its own subrequests, and its
-- successor may not have the backend. The client's next connection reaches that successor.
function R.auth_failure(txn, response)
  if response and response.status == 503 and response.fields["x-haptic-untrusted-certificate"] then
    return { status = 500, reason = "auth_service_untrusted_certificate" }
  end
  if not R.lacks_backend(response) then return { status = 500, reason = "auth_service_unavailable" } end
  if not R.is_true(txn.f:stopping()) then return R.reload_pending() end
  return { status = 503, reason = "worker_replaced", headers = { { "retry-after", "0" } } }
end

-- A service that was written for Envoy trusts the headers that Envoy sets, so a wildcard does not select those.
function R.forwards_header(step, name)
  if name:find("^x%penvoy%p") or name:find("^x.forwarded.client.cert$") then
    return R.has_word(step.forwarded:lower(), name)
  end
  return R.matches_header(step.forwarded, name)
end

-- For a library that routes or forwards another path than txn.path. Auth services must allow that one too.
function R.add_routed_path(txn, path) R.append_line(txn, "txn.routed_paths", path) end

-- The spellings that routing has used, apart from the one that was sent.
local function list_other_paths(txn, sent)
  local routed = (txn:get_var("txn.routed_paths") or "") .. (txn:get_var("txn.path") or "")
  if routed == sent then return {} end
  local paths, seen = {}, { [sent] = true }
  for path in routed:gmatch("[^\n]+") do
    if not seen[path] then paths[#paths + 1], seen[path] = path, true end
  end
  return paths
end

-- Otherwise, a service that sees only the path as sent could take the request for one of another route.
local function selects_one_route(txn, sent, others)
  local query, match = R.new_query(txn), R.matchers[txn:get_var("txn.matcher") or "paths"]
  query.path = sent
  local route = match(query)
  for _, paths in ipairs({ others, R.path_readings(txn) }) do
    for _, path in ipairs(paths) do
      query.path = path
      if match(query) ~= route then return false end
    end
  end
  return true
end

local function describe_rejection(step)
  local advice = step.is_path_as_sent and "auth-path-as-sent does not apply, because the path can select another route"
    or "for signed URLs, set auth-path-as-sent"
  return "the auth service allowed the path as sent, but not the routed path; " .. advice
end

-- Asks about the URI as the client sent it, and then about each other spelling that routing has used. `ask` returns a
-- reply that rejects the request, or else nil and the service's response. The first response is the one that applies.
function R.ask_about_paths(context, ask, step)
  step = step or {}
  local rejection, response = ask()
  if rejection then return rejection end
  local sent, query = R.request_uri(context.txn):match("^([^?]*)(.*)")
  local others = list_other_paths(context.txn, sent)
  if others[1] and step.is_path_as_sent and selects_one_route(context.txn, sent, others) then return nil, response end
  for _, path in ipairs(others) do
    context.request_uri = R.encode(path, "[?#]") .. query
    rejection = ask()
    context.request_uri = nil
    if rejection then
      if rejection.status < 500 then rejection.detail = rejection.detail or describe_rejection(step) end
      return rejection
    end
  end
  return nil, response
end
