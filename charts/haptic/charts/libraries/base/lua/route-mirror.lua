-- Copies a request to the backends of its mirror steps, through the frontend "route-mirror". Responses are discarded.

local R = Routes
-- Per thread and namespace. Further copies are dropped, so a slow mirror cannot use up HAProxy's connections.
local MAX_IN_FLIGHT = 64
local TIMEOUT_SECONDS = 5
local GRPC_WAIT_MS, GRPC_POLL_MS = 20, 2
-- The request waits with its copy, and its client may in turn be waiting for the pod.
local STREAM_WAIT_MS, STREAM_POLL_MS = 500, 5
local NOT_COPIED = {
  ["connection"] = true, ["content-length"] = true, ["expect"] = true, ["upgrade"] = true,
  ["transfer-encoding"] = true, ["x-haptic-mirror"] = true,
}

-- By namespace.
local in_flight = {}

function R.request.mirror(context, step)
  if math.random(step.denominator) > step.numerator then return end
  R.append_line(context.txn, "txn.filters_mirrors", step.backend)
end

-- gRPC requests have no Content-Length; each message has a length prefix.
local function first_grpc_message(txn)
  for _ = 0, GRPC_WAIT_MS, GRPC_POLL_MS do
    local body = txn.f:req_body() or ""
    local size = #body >= 5 and 5 + string.unpack(">I4", body, 2)
    if size and #body >= size then return body:sub(1, size) end
    core.msleep(GRPC_POLL_MS)
  end
end

-- wait-for-body would answer a stream that stays open with 408.
local function streamed_body(txn)
  local before
  for _ = 0, STREAM_WAIT_MS, STREAM_POLL_MS do
    if R.has_message_ended(txn) then return txn.f:req_body() or "" end
    -- Up to half of the buffer is reserved for headers.
    local free = R.free_bytes(txn)
    if free == before and free <= R.total_bytes(txn) // 2 then return nil end
    before = free
    core.msleep(STREAM_POLL_MS)
  end
end

-- Returns nil unless the whole body is in HAProxy's buffer.
local function complete_body(txn)
  if txn:get_var("txn.grpc") then return first_grpc_message(txn) end
  local length = tonumber(txn.sf:req_fhdr("content-length"))
  -- HTTP/2 and HTTP/3 can stream a body without any header that announces it.
  local may_stream = not length and txn.f:fc_http_major() > 1 and not txn.f:req_fhdr("upgrade")
  if may_stream or txn.f:req_fhdr("transfer-encoding") then return streamed_body(txn) end
  local body = txn.f:req_body() or ""
  if #body == (length or 0) then return body end
end

local function send(request)
  local socket = core.tcp()
  socket:settimeout(TIMEOUT_SECONDS)
  if socket:connect(R.sockets.mirror) and socket:send(request) then socket:receive("*l") end
  socket:close()
end

core.register_action("route_mirror", { "http-req" }, function(txn)
  local body = complete_body(txn)
  if not body then return end
  -- The body of unknown length is counted only after this.
  if #body > (txn:get_var("txn.haptic_size_limit") or #body) and not txn:get_var("txn.grpc") then return end
  local lines = { txn.sf:method() .. " " .. txn.sf:pathq() .. " HTTP/1.1", "content-length: " .. #body }
  for name, value in txn.sf:req_hdrs():gmatch("([^:\r\n]+): ([^\r\n]*)") do
    if not NOT_COPIED[name] then lines[#lines + 1] = name .. ": " .. value end
  end
  local head = table.concat(lines, "\r\n")

  local namespace = R.namespace(txn)
  in_flight[namespace] = in_flight[namespace] or 0
  for backend in txn:get_var("txn.filters_mirrors"):gmatch("%S+") do
    if in_flight[namespace] < MAX_IN_FLIGHT then
      in_flight[namespace] = in_flight[namespace] + 1
      core.register_task(function()
        pcall(send, head .. "\r\nx-haptic-mirror: " .. backend .. "\r\n\r\n" .. body)
        in_flight[namespace] = in_flight[namespace] - 1
      end)
    end
  end
end)
