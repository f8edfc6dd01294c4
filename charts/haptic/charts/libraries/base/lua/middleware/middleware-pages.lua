-- Replaces the error responses of later steps and of the pod with a page whose URL can name the status. Like
-- route-errors.lua, it uses the hop of route/error-hop.yaml.

local R = Routes
local READ_AHEAD_BYTES = 64 * 1024

-- The request is no longer readable when the response arrives. txn.haptic_pages lists the steps that have run.
function R.request.status_pages(context, step)
  local txn = context.txn
  if txn:get_var("txn.grpc") or R.is_subrequest(txn) then return end
  local number = select(2, (txn:get_var("txn.haptic_pages") or ""):gsub("\n", "")) + 1
  local lines = "host: " .. R.current_host(txn) .. "\r\n" .. R.header_lines(txn, step.forwarded, "range if-*")
  R.append_line(txn, "txn.haptic_pages", step.text)
  R.set_var(txn, "txn.haptic_page_url_" .. number, R.current_url(txn))
  R.set_var(txn, "txn.haptic_page_headers_" .. number, lines)
  R.set_var(txn, "txn.error_statuses", step.statuses .. " " .. (txn:get_var("txn.error_statuses") or ""))
  R.await_response(context)
end

local function plain_page(status)
  return { status = status, body = "Error " .. status .. "\n", headers = { { "content-type", "text/plain" } } }
end

local function fetch_page(txn, step, number, original)
  if not R.has_endpoints(txn, step.backend) then return plain_page(original) end
  local status = tonumber(step.rewrites:match(original .. "=(%d+)")) or original
  local url = R.encode(txn:get_var("txn.haptic_page_url_" .. number))
  local target = step.target:gsub("{(%a+)}", { status = status, originalStatus = original, url = url })
  local lines = txn:get_var("txn.haptic_page_headers_" .. number)
  local response, body = R.open_subrequest(step.backend, "GET", target, lines)
  if not body then return plain_page(original) end
  local text, is_whole = body:read_up_to(READ_AHEAD_BYTES)
  if is_whole or not text then body:close() end
  if not text then return plain_page(original) end
  local headers = R.select_headers(response, "*")
  return { status = status, body = text, headers = headers, rest = not is_whole and body or nil }
end

-- The page of the first step that lists the status, as a reply. If it has `rest`, its body is only the start.
local function find_page(txn, status)
  local number = 0
  for text in (txn:get_var("txn.haptic_pages") or ""):gmatch("[^\n]+") do
    local step = R.decode_chain(text)[1]
    number = number + 1
    if R.has_word(step.statuses, status) then return fetch_page(txn, step, number, status) end
  end
end

local other_error_page = R.error_page

function R.error_page(context, reply)
  local page = find_page(context.txn, reply.status)
  if not page then return other_error_page(context, reply) end
  if page.rest then
    R.stream_page(context.txn, page.body, page.rest)
    page.body = plain_page(page.status).body
  end
  page.reason, page.detail = reply.reason, reply.detail
  return page
end

function R.response.status_pages(context)
  local txn = context.txn
  local status = tonumber(txn:get_var("txn.error_status") or "")
  -- A filter cannot add a body to a response without one.
  if not status or txn:get_var("txn.error_page") or txn.f:res_fhdr("content-length") == "0" then return end
  local page = find_page(txn, status)
  if not page then return end
  txn.http:res_set_status(page.status)
  txn.http:res_del_header("content-type")
  for _, header in ipairs(page.headers) do
    if not R.add_response_header(txn, header[1], header[2]) then R.fail("response_headers_too_large") end
  end
  R.stream_page(txn, page.body, page.rest)
end
