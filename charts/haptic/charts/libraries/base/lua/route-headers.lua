-- Header steps. Lua's header functions fail silently when the buffer is full, so each addition is verified.

local R = Routes
local prepare, request, response = R.prepare, R.request, R.response

local FRAMING = {
  ["host"] = true, ["connection"] = true, ["content-length"] = true, ["transfer-encoding"] = true,
  ["keep-alive"] = true, ["upgrade"] = true, ["te"] = true, ["trailer"] = true, ["expect"] = true,
}
local SUCCESSES = "200 201 204 206 301 302 303 304 307 308"
local MAX_CACHED_LENGTH = 1024
-- A small addition has no name that is too long, and fits into the reserve even if a body arrives meanwhile.
local SMALL_ADDITION, BYTES_PER_HEADER = 255, 16

function R.is_framing(name) return FRAMING[name:lower()] == true end

local function matches_wildcard(pattern, name)
  local first, rest = pattern:match("^([^*]*)(.*)")
  if rest == "" or not R.has_prefix(name, first) then return name == pattern end
  local position, last = #first + 1, rest:match("[^*]*$")
  for part in rest:sub(1, #rest - #last):gmatch("[^*]+") do
    local _, stop = name:find(part, position, true)
    if not stop then return false end
    position = stop + 1
  end
  return #name - #last + 1 >= position and name:sub(#name - #last + 1) == last
end

-- Some applications read "_" and "." as "-".
local canonical = R.memoize(function(name) return (name:lower():gsub("[_.]", "-")) end, { per_client = true })

-- Some lists name the headers of a response, so they do not come from the configuration.
local read_patterns = R.memoize(function(patterns)
  local list = { names = {}, wildcards = {} }
  for pattern in canonical(patterns):gmatch("%S+") do
    if pattern:find("*", 1, true) then table.insert(list.wildcards, pattern) else list.names[pattern] = true end
  end
  return list
end, { per_client = true })

-- Whether a header name is in a list of names with * wildcards.
function R.matches_header(patterns, name)
  if patterns == "" or patterns == "*" then return patterns == "*" end
  local list = read_patterns(patterns)
  name = canonical(name)
  if list.names[name] then return true end
  for i = 1, #list.wildcards do
    if matches_wildcard(list.wildcards[i], name) then return true end
  end
  return false
end

-- Each header is a name and a value.
function R.add_request_headers(txn, headers)
  local size = 0
  for i = 1, #headers do size = size + #headers[i][1] + #headers[i][2] + BYTES_PER_HEADER end
  -- Counting the headers costs more than adding them.
  local must_fit = size <= SMALL_ADDITION and size <= R.free_bytes(txn)
  local expected = not must_fit and txn.f:req_fhdr_cnt() + #headers
  for _, header in ipairs(headers) do
    txn.http:req_add_header(header[1], (header[2]:gsub("[%z\1-\8\10-\31\127]", " ")))
  end
  if expected and txn.f:req_fhdr_cnt() ~= expected then R.fail("request_headers_too_large") end
end

function R.add_request_header(txn, name, value) R.add_request_headers(txn, { { name, value } }) end

function R.set_request_header(txn, name, value)
  -- A native rule sets Host, because it also updates the authority of the URI.
  if name:lower() == "host" then return R.set_var(txn, "txn.filters_host", value) end
  txn.http:req_del_header(name)
  R.add_request_header(txn, name, value)
end

local function matching_names(_, patterns, kept, names)
  local matching = {}
  for name in names:gmatch("[^,]+") do
    local is_kept = R.is_framing(name) or R.has_word(kept:lower(), name:lower())
    if not is_kept and R.matches_header(patterns, name) then matching[#matching + 1] = name end
  end
  return matching
end

-- Most requests have one of a few lists of header names.
local cached_matching_names = R.memoize(matching_names, { per_client = true })

-- `kept` lists exact names that stay.
function R.remove_request_headers(txn, patterns, kept)
  kept = kept or ""
  local names = txn.f:req_hdr_names() or R.fail("request_headers_too_large")
  local key = patterns .. "\n" .. kept .. "\n" .. names
  local find = #key <= MAX_CACHED_LENGTH and cached_matching_names or matching_names
  for _, name in ipairs(find(key, patterns, kept, names)) do txn.http:req_del_header(name) end
end

-- Returns whether the header fit.
function R.add_response_header(txn, name, value)
  local before = txn.f:res_fhdr_cnt(name)
  txn.http:res_add_header(name, value)
  return txn.f:res_fhdr_cnt(name) > before
end

-- The operations of R.on_response. Each returns whether its header fit.
R.response_edits = { add = R.add_response_header }

function R.response_edits.remove(txn, name)
  txn.http:res_del_header(name)
  return true
end

function R.response_edits.set(txn, name, value)
  txn.http:res_del_header(name)
  return R.add_response_header(txn, name, value)
end

-- The responses to which NGINX's add_header applies.
function R.is_success(txn) return R.has_word(SUCCESSES, tostring(txn.f:status())) end

function R.response_edits.add_on_success(txn, name, value)
  return not R.is_success(txn) or R.add_response_header(txn, name, value)
end

-- Queues an operation for the response, also for one that HAProxy generates.
function R.on_response(txn, operation, name, value)
  R.append_line(txn, "txn.filters_response", operation .. " " .. name .. " " .. (value or ""))
end

function request.set_request_header(context, step) R.set_request_header(context.txn, step.name, step.value) end
function request.add_request_header(context, step) R.add_request_header(context.txn, step.name, step.value) end
function request.remove_request_header(context, step) context.txn.http:req_del_header(step.name) end
function request.set_response_header(context, step) R.on_response(context.txn, "set", step.name, step.value) end
function request.add_response_header(context, step) R.on_response(context.txn, "add", step.name, step.value) end
function request.add_success_header(context, step)
  R.on_response(context.txn, "add_on_success", step.name, step.value)
end
function request.remove_response_header(context, step) R.on_response(context.txn, "remove", step.name) end

-- A header whose value expands to nothing is not sent.
function request.header(context, step)
  local operation, side = step.operation:match("^(%a+)(_%a+_header)$")
  local value = R.expand(context, step.value)
  if value ~= "" then return request[step.operation](context, { name = step.name, value = value }) end
  if operation == "set" and step.name:lower() ~= "host" then request["remove" .. side](context, step) end
end

function request.request_id(context, step)
  if step.keep_inbound and context.txn.f:req_fhdr(step.name) then return end
  R.set_request_header(context.txn, step.name, R.expand(context, "$request_id"))
end

function prepare.forwarded_for(context, step) R.set_var(context.txn, "txn.policy_xff", step.mode) end

function prepare.capture(context, step)
  local fetches, values = context.txn.sf, {}
  for fetch, name in step.samples:gmatch("([%a._]+)%(?([%w_-]*)") do
    fetch = fetch:find("hdr") and "req_fhdr" or fetch:find("cook") and "req_cook" or fetch:find("url") and "url_param"
      or fetch
    values[#values + 1] = (name == "" and fetches[fetch](fetches) or fetches[fetch](fetches, name)):sub(1, step.length)
  end
  R.set_var(context.txn, "txn.policy_capture", table.concat(values, "|"))
end

local function replace_prefix(text, from, to) return R.has_prefix(text, from) and to .. text:sub(#from + 1) or text end

local function edit_header(txn, name, edit)
  local values = txn.http:res_get_headers()[name]
  if not values then return end
  txn.http:res_del_header(name)
  for i = 0, #values do
    if not R.add_response_header(txn, name, (edit(values[i]))) then R.fail("response_headers_too_large") end
  end
end

local function edit_cookies(txn, attribute, edit)
  edit_header(txn, "set-cookie", function(cookie)
    return cookie:gsub(";%s*(%a+)=([^;]*)", function(name, value)
      if name:lower() == attribute then return "; " .. name .. "=" .. edit(value) end
    end)
  end)
end
R.edit_cookies = edit_cookies

function R.await_response(context) R.set_var(context.txn, "txn.route_response", 1) end
request.cookie_domain, request.cookie_path = R.await_response, R.await_response

function response.cookie_domain(context, step)
  local function bare(domain) return domain:lower():match("^%.?(.*)") end
  edit_cookies(context.txn, "domain", function(domain) return bare(domain) == bare(step.from) and step.to or domain end)
end

function response.cookie_path(context, step)
  edit_cookies(context.txn, "path", function(path) return replace_prefix(path, step.from, step.to) end)
end

-- The request is no longer readable when the response arrives.
function request.location(context, step)
  R.set_var(context.txn, "txn.location_from", R.expand(context, step.from))
  R.set_var(context.txn, "txn.location_to", R.expand(context, step.to))
  R.await_response(context)
end

function response.location(context)
  local from, to = context.txn:get_var("txn.location_from"), context.txn:get_var("txn.location_to")
  edit_header(context.txn, "location", function(url) return replace_prefix(url, from, to) end)
end

-- Lua cannot fail a response at this point. A native rule does if txn.filters_response is still set.
core.register_action("route_response_filters", { "http-after-res" }, function(txn)
  for operation, name, value in txn:get_var("txn.filters_response"):gmatch("(%S+) (%S+) ([^\n]*)\n") do
    if not R.response_edits[operation](txn, name, value) then
      txn:set_var("txn.reason", "response_headers_too_large")
      return
    end
  end
  txn:unset_var("txn.filters_response")
end)
