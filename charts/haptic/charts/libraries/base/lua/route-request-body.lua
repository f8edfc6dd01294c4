-- Reads a whole request body for a guard. The body stays in HAProxy's buffer, and goes to the pod from there.

local R = Routes
local MAX_POLL_MS = 64
-- HAProxy stops receiving slightly before the free space has shrunk to the reserve.
local BLOCK_OVERHEAD = 64

local function announced_length(txn) return tonumber(txn.sf:req_fhdr("content-length")) end

-- For the prepare phase. Lua cannot send "100 Continue", so this asks a native rule to.
function R.invite_body(context, step)
  local txn = context.txn
  if step.max_body > 0 and txn.f:req_fhdr("expect") and (announced_length(txn) or 0) <= step.max_body then
    R.set_var(txn, "txn.sends_continue", 1)
  end
end

local function has_ended(txn, length)
  if R.has_message_ended(txn) then return true end
  if length then return txn.f:req_body_len() >= length end
  -- HTTP/2 and HTTP/3 can stream a body that no header announces. HAProxy adds Upgrade to an HTTP/2 WebSocket.
  local version = txn.f:fc_http_major()
  if version == 1 then return not txn.f:req_fhdr("transfer-encoding") end
  return version == 2 and txn.f:req_fhdr("upgrade") ~= nil
end

-- Returns the body, or nil and a reply. It never returns a part, because the pod would get the unchecked rest.
-- It polls, because wait-for-body would run before all guards, and cannot stop at a route's limit.
function R.request_body(txn, limit)
  local length = announced_length(txn)
  -- At the full timeout, HAProxy would reset an HTTP/2 stream without a response.
  local deadline, pause = R.milliseconds() + txn.f:cur_client_timeout() // 2, 1
  repeat
    if math.max(length or 0, txn.f:req_body_len() or 0) > limit then break end
    if has_ended(txn, length) then
      -- Lua may have been interrupted since the last check.
      local body = txn.f:req_body() or ""
      if #body > limit then break end
      return body
    end
    if R.milliseconds() > deadline then return nil, { status = 408, reason = "auth_body_timeout" } end
    local was_full = R.free_bytes(txn) <= R.buffer_reserve + BLOCK_OVERHEAD
    core.msleep(pause)
    pause = math.min(2 * pause, MAX_POLL_MS)
  until was_full and not has_ended(txn, length)
  return nil, { status = 413, reason = "auth_body_size" }
end
