-- Error responses: pages from a tenant's Service, and statuses for gRPC clients.

local R = Routes

local PAGE_HEADERS = "host: $http_host\r\nx-format: $http_accept\r\nx-original-uri: $request_uri\r\n"
  .. "x-namespace: $namespace\r\nx-ingress-name: $ingress_name\r\n"
local PLAIN_PAGE = "<!doctype html><title>Error %d</title><h1>Error %d</h1>\n"
local GRPC_UNKNOWN = 2
local GRPC_STATUSES = {
  [400] = 13, [401] = 16, [403] = 7, [404] = 12, [405] = 12, [408] = 4, [413] = 8, [421] = 14, [429] = 14,
  [500] = 13, [501] = 12, [502] = 14, [503] = 14, [504] = 14,
}

local function page_headers(context, step)
  return R.expand(context, PAGE_HEADERS) .. "x-service-name: " .. R.encode(step.service) .. "\r\n"
end

local function replaces(txn, step, status)
  return R.has_word(step.statuses, status) and not txn:get_var("txn.grpc") and not R.is_subrequest(txn)
end

-- Returns nil without a usable page.
local function with_page(txn, step, reply, header_lines)
  if step.backend == "" or not R.has_endpoints(txn, step.backend) then return nil end
  local lines = header_lines .. "x-code: " .. reply.status .. "\r\n"
  local page = R.subrequest(step.backend, "GET", "/", lines, function() return true end)
  if not page or not page.body then return nil end
  reply.body, reply.headers = page.body, reply.headers or {}
  for _, header in ipairs(R.select_headers(page, "content-type content-encoding")) do
    table.insert(reply.headers, header)
  end
  return reply
end

-- Gives a step's reply the route's error page.
function R.error_page(context, reply)
  local step = context.chain.named.error_pages
  if not step or not replaces(context.txn, step, reply.status) then return nil end
  local headers = {}
  for _, header in ipairs(reply.headers or {}) do
    if not R.has_prefix(header[1], "content-") then headers[#headers + 1] = header end
  end
  local copy = { status = reply.status, reason = reply.reason, headers = headers }
  return with_page(context.txn, step, copy, page_headers(context, step))
end

-- The request is no longer readable when the response arrives.
function R.request.error_pages(context, step)
  R.set_var(context.txn, "txn.error_headers", page_headers(context, step))
  R.await_response(context)
end

function R.response.error_pages(context, step)
  local txn = context.txn
  if not replaces(txn, step, txn.f:status()) then return end
  local challenge = txn.f:res_fhdr("www-authenticate")
  local function new_reply()
    return { status = txn.f:status(), headers = { challenge and { "www-authenticate", challenge } } }
  end
  local reply = with_page(txn, step, new_reply(), txn:get_var("txn.error_headers"))
  -- The rule that replaces a response takes only text, and only one buffer of it.
  if reply and R.fits_buffer(reply.body) and not reply.body:find("\0", 1, true) then return reply end
  -- The pod's own body may be a stack trace.
  reply = new_reply()
  reply.body = PLAIN_PAGE:format(reply.status, reply.status)
  return reply
end

-- Turns an error without a body into a gRPC "trailers-only" response.
core.register_action("route_grpc_status", { "http-after-res" }, function(txn)
  local status = txn.f:status()
  txn.http:res_set_header("content-type", "application/grpc")
  txn.http:res_set_header("grpc-status", tostring(GRPC_STATUSES[status] or GRPC_UNKNOWN))
  txn.http:res_set_header("grpc-message", "HTTP status " .. status .. " from the proxy")
  txn.http:res_set_status(200)
end)
