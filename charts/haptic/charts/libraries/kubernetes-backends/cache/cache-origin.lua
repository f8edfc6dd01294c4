-- Prepares the responses of the origin port for Varnish. origin.yaml describes the headers.

local R = Routes
local BUFFER_TIMEOUT_MS, POLL_MS = 1000, 4

local DropInterim = { id = "cache_drop_interim", flags = 0 }
DropInterim.__index = DropInterim

function DropInterim:new() return setmetatable({}, self) end

function DropInterim:start_analyze(_, channel) filter.register_data_filter(self, channel) end

-- Varnish sends a request only after the previous response has ended, so the bytes that follow start a response.
function DropInterim:tcp_payload(_, channel)
  if not channel:is_resp() then
    self.expects_status = self.expects_status or channel:input() > 0
    return
  end
  while self.expects_status do
    -- On an empty channel, data() returns an arbitrary value.
    local data = channel:input() > 0 and channel:data() or ""
    local status = data:match("^%S+ (%d)")
    if not status then return 0 end
    if status == "1" then
      local _, length = data:find("\r\n\r\n", 1, true)
      if not length then return 0 end
      channel:remove(0, length)
    else
      self.expects_status = false
    end
  end
end

core.register_filter("cache_drop_interim", DropInterim, function(class) return class end)

-- Spares most other responses the wait for their length. charts/assets/varnish/storing.vcl has the decision.
local function may_be_stored(txn)
  local settings, headers = txn:get_var("txn.cache_settings"), txn.sf:res_hdrs():lower()
  local function has(name, pattern) return ("\n" .. headers):find("\n" .. name .. ": [^\r]*" .. (pattern or "")) end
  if txn:get_var("txn.uncacheable") or has("trailer") or has("x%-accel%-buffering", "no") then return false end
  for _, directive in ipairs({ "private", "no%-store", "no%-cache" }) do
    if has("cache%-control", directive) then return false end
  end
  for _, stream in ipairs({ "event%-stream", "x%-mixed%-replace", "x%-ndjson", "stream%+json" }) do
    if has("content%-type", stream) then return false end
  end
  if txn.f:status() ~= 200 then return not settings:find(" negative=0 ") end
  return not settings:find("^ttl=0 ") or has("cache%-control", "max%-?age") or has("expires")
end

-- Waits for the end of a body of unknown length. If the buffer fills first, txn.cache_deadline is set for a second
-- attempt with a larger one. wait-for-body alone would answer a slow body with 504.
core.register_action("cache_measure", { "http-res" }, function(txn)
  if not may_be_stored(txn) then return end
  local deadline = txn:get_var("txn.cache_deadline") or R.milliseconds() + BUFFER_TIMEOUT_MS
  while not R.has_message_ended(txn) do
    if R.milliseconds() >= deadline then return end
    if R.free_bytes(txn) <= R.buffer_reserve + 256 then
      txn:set_var("txn.cache_deadline", deadline)
      return
    end
    core.msleep(POLL_MS)
  end
  txn:set_var("txn.cache_length", txn.f:res_body_len() or 0)
end)

local function list_cookies(txn)
  local cookies = {}
  for i = 1, txn.f:res_fhdr_cnt("set-cookie") do cookies[i] = txn.f:res_fhdr("set-cookie", i) end
  return cookies
end

-- A backend starts a session between these two actions, by adding or changing a cookie.
core.register_action("cache_note_cookies", { "http-res" }, function(txn)
  R.set_var(txn, "txn.cache_cookies", table.concat(list_cookies(txn), "\n"))
end)

core.register_action("cache_mark_session", { "http-after-res" }, function(txn)
  local from_pod = "\n" .. (txn:get_var("txn.cache_cookies") or "") .. "\n"
  for _, cookie in ipairs(list_cookies(txn)) do
    local is_new = not from_pod:find("\n" .. cookie .. "\n", 1, true)
    if is_new and not R.response_edits.set(txn, "x-haptic-cache-session", cookie) then return act.ERROR end
  end
end)
