-- Spares a request the hop of route/body-hop.yaml if it ends just after its headers, without a body.
-- Some HTTP/2 and HTTP/3 clients end every request in a frame of its own. Others keep their side open while they wait
-- for the response, so the wait must be short.

local R = Routes
local WAIT_MS, POLL_MS = 20, 2

core.register_action("haptic_await_body", { "http-req" }, function(txn)
  for _ = 1, WAIT_MS // POLL_MS do
    -- In this order, because data can arrive while Lua is interrupted.
    local has_ended = R.has_message_ended(txn)
    if txn.f:req_body_len() > 0 then return end
    if has_ended then
      txn:unset_var("txn.body_limit")
      txn:unset_var("txn.body_expected")
      return
    end
    core.msleep(POLL_MS)
  end
  -- The hop would wait for the whole body of a small, strict limit. It still counts against txn.body_limit.
  if txn:get_var("txn.haptic_strict_limit") then txn:set_var("txn.haptic_strict_limit", R.buffer_size) end
end)
