-- Limits request bodies of unknown length. body-limit.yaml sends them through the filter below.

local R = Routes
local REJECTION = { status = 413, headers = { ["x-haptic-limit"] = { "exceeded" } } }

function R.request.count_body(context, step)
  local txn = context.txn
  if R.is_subrequest(txn) or txn.f:req_fhdr("content-length") then return end
  local is_chunked = txn.f:req_fhdr("transfer-encoding")
  -- HTTP/2 and HTTP/3 can send a body without any header that announces it. An upgrade has none.
  if not is_chunked and (txn.f:fc_http_major() < 2 or txn.f:req_fhdr("upgrade")) then return end
  -- A path with several readings must keep the limits of all their routes.
  R.set_var(txn, "txn.body_limit", math.min(step.limit, txn:get_var("txn.body_limit") or step.limit))
  if is_chunked or R.has_word("POST PUT PATCH", txn.sf:method()) then R.set_var(txn, "txn.body_expected", 1) end
end

local Counter = { id = "body limit", flags = filter.FLT_CFG_FL_HTX }
Counter.__index = Counter

function Counter.new() return setmetatable({ bytes = 0 }, Counter) end

function Counter:start_analyze(_, channel)
  if not channel:is_resp() then filter.register_data_filter(self, channel) end
end

function Counter:http_headers(txn, message)
  -- For request-buffering.yaml. Early releases of HAProxy 3.0 may lack the function.
  if not message:is_resp() and txn:get_var("txn.measures_body") and message.set_body_len and message:eom() then
    message:set_body_len(txn.f:req_body_len())
  end
  if message:is_resp() and tonumber(message:get_stline().code) >= 200 then self.is_answered = true end
end

function Counter:http_payload(txn, message)
  -- The message's own length includes trailers and the mark that ends them.
  self.bytes = self.bytes + #(message:body() or "")
  if self.bytes <= txn:get_var("txn.body_limit") then return end
  -- This aborts the request to the pod. It is safe because the hop's frontend runs no Lua for responses.
  if self.is_answered then txn:done() else txn:done(REJECTION) end
  return 0
end

core.register_filter("body_limit", Counter, function(counter) return counter end)
