-- Limits request bodies of unknown length. route/body-hop.yaml sends them through the filter below.

local R = Routes
local REJECTION = { status = 413, headers = { ["x-haptic-limit"] = { "exceeded" } } }

function R.request.count_body(context, step)
  local txn = context.txn
  if txn.f:req_fhdr("content-length") then return end
  for _, name in ipairs({ "txn.haptic_size_limit", "txn.haptic_strict_limit" }) do
    R.set_var(txn, name, math.min(step.limit, txn:get_var(name) or step.limit))
  end
end

local Counter = { id = "body limit", flags = filter.FLT_CFG_FL_HTX }
Counter.__index = Counter

function Counter.new() return setmetatable({ bytes = 0 }, Counter) end

-- For the response too, until the request has ended. Otherwise HAProxy holds each of its parts back until the
-- request's next part arrives.
function Counter:start_analyze(_, channel) filter.register_data_filter(self, channel) end

function Counter:http_end(_, message)
  if not message:is_resp() then self.has_request_ended = true end
end

function Counter:http_headers(txn, message)
  -- For request-buffering.yaml. Early releases of HAProxy 3.0 may lack the function.
  if not message:is_resp() and txn:get_var("txn.measures_body") and message.set_body_len and message:eom() then
    message:set_body_len(txn.f:req_body_len())
  end
  if message:is_resp() and tonumber(message:get_stline().code) >= 200 then self.is_answered = true end
end

function Counter:http_payload(txn, message)
  if message:is_resp() then
    if self.has_request_ended then filter.unregister_data_filter(self, message.channel) end
    return
  end
  -- HAProxy calls the filter once more, and a second response would crash HAProxy 3.5.
  if self.is_aborted then return 0 end
  -- Only the last part is copied, because its length includes trailers and the mark that ends them.
  self.bytes = self.bytes + (message:eom() and #(message:body() or "") or message:input())
  if self.bytes <= txn:get_var("txn.body_limit") then return end
  -- This aborts the request to the pod. It is safe because the hop's frontend runs no Lua for responses.
  -- Without pcall, it would not return, and HAProxy would try to forward the data that it has just erased.
  self.is_aborted = true
  pcall(function() txn:done(not self.is_answered and REJECTION or nil) end)
  return 0
end

core.register_filter("body_limit", Counter, function(counter) return counter end)
