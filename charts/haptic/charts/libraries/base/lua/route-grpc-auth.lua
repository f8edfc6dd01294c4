-- The access check that calls Envoy's external authorization API. The field numbers are those of
-- envoy/service/auth/v3/attribute_context.proto and external_auth.proto.

local R = Routes
local bytes, text, integer, decode = R.protobuf.bytes, R.protobuf.string, R.protobuf.integer, R.protobuf.decode
local CHECK = "/envoy.service.auth.v3.Authorization/Check"
local PROTOCOLS = { [2] = "HTTP/2", [3] = "HTTP/3" }
-- By HeaderValueOption.append_action. The default depends on the side.
local OPERATIONS = { "set_if_absent", "set", "set_if_present" }
local HEADER_NAME = "^:?[%w!#$%%&'+.^_`|~-]+$"

local function join(name, first, second)
  return first and first .. (name == "cookie" and "; " or ",") .. second or second
end

local function client_headers(txn)
  local headers = {}
  for name, value in txn.sf:req_hdrs():gmatch("([^:\r\n]+): ([^\r\n]*)") do
    headers[name] = join(name, headers[name], value)
  end
  return headers
end

-- The step's own headers replace the client's, also where those are spelled with "_".
local function headers_to_send(context, step, request, has_body)
  local own = { ["host"] = "", ["x-envoy-auth-partial-body"] = has_body and "false" or "" }
  for i = 1, #step.headers, 2 do own[step.headers[i]] = R.expand(context, step.headers[i + 1]) end
  local headers = {}
  if step.forwarded == "*" then
    for name, value in pairs(request) do headers[":" .. name] = value end
  end
  for name, value in pairs(client_headers(context.txn)) do
    if not own[name:gsub("[_.]", "-")] and R.forwards_header(step, name) then headers[name] = value end
  end
  for name, value in pairs(own) do headers[name] = value ~= "" and value or nil end
  return headers
end

local function http_request(context, step, body)
  local txn = context.txn
  local request = {
    method = txn.sf:method(), path = R.expand_target(context, "$request_uri"),
    authority = txn.sf:req_fhdr("host"), scheme = txn:get_var("txn.scheme"),
  }
  local fields = {
    text(1, R.expand(context, "$request_id")), text(2, request.method), text(4, request.path),
    text(5, request.authority), text(6, request.scheme),
    integer(9, body and #body or tonumber(txn.sf:req_fhdr("content-length")) or -1),
    text(10, PROTOCOLS[txn.f:fc_http_major()] or "HTTP/" .. txn.sf:req_ver()),
    -- A service that reads only `body` must not take one that is not UTF-8 for empty. `raw_body` is exact.
    body and text(11, body) .. bytes(12, body) or "",
  }
  for name, value in pairs(headers_to_send(context, step, request, body ~= nil)) do
    fields[#fields + 1] = bytes(3, text(1, name), text(2, value))
  end
  return table.concat(fields)
end

local function peer(address, port) return bytes(1, bytes(1, text(2, address), integer(3, tonumber(port) or 0))) end

local function check_request(context, step, body)
  local txn, now = context.txn, core.now()
  local source = bytes(1, peer(txn.sf:src(), txn.sf:src_port()))
  local destination = bytes(2, peer(txn.sf:dst(), txn:get_var("txn.listener_port")))
  local time = bytes(1, integer(1, now.sec), integer(2, now.usec * 1000))
  local tls_session = R.is_true(txn.f:ssl_fc()) and bytes(12, text(1, txn.sf:ssl_fc_sni())) or ""
  return bytes(1, source, destination, bytes(4, time, bytes(2, http_request(context, step, body))), tls_session)
end

-- Lists the HeaderValueOptions of a field as name, value and operation. Like an HTTP auth service, this one cannot
-- change pseudo-headers, Host or the framing.
local function header_edits(message, field, default_operation)
  local edits = {}
  for _, encoded in ipairs(message:list(field)) do
    local option = decode(encoded)
    local header = option:message(1)
    local name, value = header:string(1):lower(), header:string(2) .. header:string(3)
    if not name:find(HEADER_NAME) or value:find("[%z\1-\8\10-\31\127]") then
      R.fail("auth_service_invalid_header")
    end
    local operation = OPERATIONS[option:integer(3)] or default_operation
    if option:has(2) then operation = option:message(2):integer(1) ~= 0 and "add" or "set" end
    if not R.has_prefix(name, ":") and not R.is_framing(name) then edits[#edits + 1] = { name, value, operation } end
  end
  return edits
end

local function edit_request_headers(context, step, allowed)
  local current, edited = client_headers(context.txn), {}
  -- The client's value of an identity header must not survive by being appended to.
  for name in pairs(current) do
    if step.identity ~= "*" and R.matches_header(step.identity, name) then current[name] = nil end
  end
  for _, edit in ipairs(header_edits(allowed, 2, "set")) do
    local name, value, operation = table.unpack(edit)
    if operation ~= (current[name] and "set_if_absent" or "set_if_present") then
      current[name] = operation == "add" and join(name, current[name], value) or value
      edited[name] = current[name]
    end
  end
  for _, name in ipairs(allowed:list(5)) do
    if name:find(HEADER_NAME) then R.remove_request_headers(context.txn, name) end
    edited[name:lower()] = nil
  end
  local lines = {}
  for name, value in pairs(edited) do
    table.insert(context.identity, { name, value })
    lines[#lines + 1] = name .. ": " .. value
  end
  -- The step does not list these headers, so the shared cache learns here that they separate its clients.
  table.sort(lines)
  if lines[1] then R.identify(context.txn, table.concat(lines, "\n"), true) end
end

local function edit_query(txn, allowed)
  local dropped, added, kept = {}, {}, {}
  for _, name in ipairs(allowed:list(8)) do dropped[name] = true end
  for _, encoded in ipairs(allowed:list(7)) do
    local parameter = decode(encoded)
    dropped[parameter:string(1)] = true
    added[#added + 1] = R.encode(parameter:string(1)) .. "=" .. R.encode(parameter:string(2))
  end
  if not next(dropped) then return end
  for pair in txn.sf:query():gmatch("[^&]+") do
    if not dropped[R.decode_query(pair:match("^[^=]*"))] then kept[#kept + 1] = pair end
  end
  local query = table.concat(table.move(added, 1, #added, #kept + 1, kept), "&")
  if query ~= txn.sf:query() and not txn.http:req_set_query(query) then R.fail("uri_too_long") end
end

local function rejection(context, step, response)
  local denied = response:message(2)
  local status = denied:message(1):integer(1)
  if status < 200 or status > 599 then status = 403 end
  if status == 401 and step.signin ~= "" then return R.redirect(302, R.expand(context, step.signin)) end
  local has_body = response:has(2) and status ~= 204 and status ~= 304
  return { status = status, headers = header_edits(denied, 2), body = has_body and denied:string(3) or nil }
end

-- Returns a reply that rejects the request, or else nil and the ok_response.
local function ask(context, step, body)
  local answer, http_response = R.call_grpc(step.backend, step.authority, CHECK, check_request(context, step, body))
  local response = answer and decode(answer)
  -- Field 5 is error_response.
  if not response or response:has(5) then return R.auth_failure(context.txn, http_response) end
  -- The call itself also succeeds for a denial, which is in status.code.
  if response:message(1):integer(1) ~= 0 or response:has(2) then return rejection(context, step, response) end
  return nil, response:message(3)
end

local function edit_response(txn, name, value, operation)
  if name == "set-cookie" and operation == "add" then return R.add_session_cookie(txn, value) end
  R.on_response(txn, operation, name, value)
  -- This cookie depends on those of the pod, but its response must be private too.
  if name == "set-cookie" then R.restrict_caching(txn, "private") end
end

R.prepare.grpc_auth = R.invite_body

function R.check.grpc_auth(context, step)
  local txn = context.txn
  local body, reply = R.begin_auth(txn, step)
  if reply then return reply end
  local denial, allowed = R.ask_about_paths(context, function() return ask(context, step, body) end, step)
  if denial then return denial end
  local response_edits = header_edits(allowed, 6, "add")
  edit_request_headers(context, step, allowed)
  edit_query(txn, allowed)
  for _, edit in ipairs(response_edits) do edit_response(txn, table.unpack(edit)) end
  R.require_cookie_room(txn)
end

function R.response_edits.set_if_absent(txn, name, value)
  return txn.f:res_fhdr_cnt(name) > 0 or R.response_edits.set(txn, name, value)
end

function R.response_edits.set_if_present(txn, name, value)
  return txn.f:res_fhdr_cnt(name) == 0 or R.response_edits.set(txn, name, value)
end
