-- Steps that redirect, rewrite, change headers or choose a backend.

local A = Annotations
local prepare, request, response = A.prepare, A.request, A.response

-- Queues a step of route-filters.lua.
function request.filter(_, state, name, ...)
  for _, argument in ipairs({ ... }) do name = name .. "," .. A.encode(argument, "[%%+,!]") end
  state.filters = state.filters .. name .. "!"
end

-- A header whose value expands to nothing is not sent.
function request.header(txn, state, filter, name, value)
  value = A.expand(txn, state, value)
  if value ~= "" then
    request.filter(txn, state, filter, name, value)
  elseif filter:find("^set") and name:lower() ~= "host" then
    request.filter(txn, state, "remove" .. filter:sub(4), name)
  end
end

function request.request_id(txn, state, name, accept_inbound)
  if accept_inbound ~= "true" or not txn.f:req_fhdr(name) then request.header(txn, state, "set_request_header", name, "$request_id") end
end

function request.cors(txn, state, pattern, origins, ...)
  local origin = txn.f:req_fhdr("origin")
  if origin and pattern ~= "" and A.regex("^(?:" .. pattern .. ")$"):exec(origin) then origins = "*" end
  request.filter(txn, state, "cors", origins, ...)
  -- Browsers send no credentials with a preflight request.
  if origin and txn.sf:method() == "OPTIONS" and txn.f:req_fhdr("access-control-request-method") then return { status = 204 } end
end

function prepare.forwarded_for(txn, _, mode) txn:set_var("txn.policy_xff", mode) end

function prepare.capture(txn, _, length, samples)
  local values = {}
  for fetch, name in samples:gmatch("([%a._]+)%(?([%w_-]*)") do
    fetch = fetch:find("hdr") and "req_fhdr" or fetch:find("cook") and "req_cook" or fetch:find("url") and "url_param" or fetch
    values[#values + 1] = (name == "" and txn.sf[fetch](txn.sf) or txn.sf[fetch](txn.sf, name)):sub(1, tonumber(length))
  end
  txn:set_var("txn.policy_capture", table.concat(values, "|"))
end

function request.respond(_, _, status, body, content_type)
  return { status = status, body = body ~= "" and body, headers = content_type ~= "" and { { "content-type", content_type } } }
end

function request.redirect(txn, state, status, location)
  -- A path that starts with two slashes would name another host.
  return A.redirect(status, (A.expand(txn, state, location):gsub("^/[/\\]+", "/")))
end

function request.root_redirect(txn, state, location)
  if txn:get_var("txn.path") == "/" and location ~= "/" then return request.redirect(txn, state, 302, location) end
end

function request.https_redirect(txn, state, status, port)
  if txn:get_var("txn.scheme") == "http" and not txn:get_var("txn.path"):find("^/%.well%-known/acme%-challenge/") then
    return request.redirect(txn, state, status, "https://$host" .. port .. "$request_uri")
  end
end

-- The client reused a connection to another host. 421 makes it open a new one.
function request.passthrough(txn)
  if A.is_true(txn.f:ssl_fc()) then return { status = 421 } end
end

-- A query in the target comes before the client's. A final "?" drops the client's.
function request.rewrite(txn, state, pattern, target)
  local matched, groups = A.regex(pattern):match(state.path or txn:get_var("txn.path"))
  if not matched then return end
  state.groups = groups
  local expanded = A.expand_target(txn, state, (target:gsub("%?$", "")))
  if not expanded then return { status = 400 } end
  state.path = expanded:match("^[^?]*")
  local query = txn.sf:query()
  if query ~= "" and not target:find("%?$") then expanded = expanded .. (expanded == state.path and "?" or "&") .. query end
  if not txn.http:req_set_uri(expanded) then return { status = 500 } end
end

function request.hash_key(txn, state, key)
  key = A.expand(txn, state, key)
  if key ~= "" then txn:set_var("txn.hash_key", txn.c:sha1(key)) end
end

local function has_endpoints(txn, backend) return (txn.c:nbsrv(backend or txn:get_var("txn.backend_name")) or 0) > 0 end

function request.fallback(txn, _, backend)
  if not has_endpoints(txn) then txn:set_var("txn.backend_name", backend) end
end

function request.require_endpoints(txn)
  if not has_endpoints(txn) then return { status = 503 } end
end

local CHOICES = { always = true, never = false }

local function selects_canary(txn, header, value, pattern, cookie, weight, total, sticky_cookie)
  local sent = header ~= "" and txn.f:req_fhdr(header)
  if sent and value ~= "" then
    if sent == value then return true end
  elseif sent and pattern ~= "" then
    if A.regex(pattern):exec(sent) then return true end
  elseif CHOICES[sent] ~= nil then
    return CHOICES[sent]
  end
  local choice = CHOICES[cookie ~= "" and txn.sf:req_cook(cookie)]
  if choice ~= nil then return choice end

  weight, total = tonumber(weight), tonumber(total)
  if sticky_cookie == "" or weight == 0 or weight >= total then return math.random(total) <= weight end
  -- The cookie keeps the client's draw, so raising the weight only moves clients towards the canary.
  local draw = tonumber(txn.sf:req_cook(sticky_cookie))
  if not draw then
    draw = math.random(total)
    A.response_header(txn, "add", "set-cookie", sticky_cookie .. "=" .. draw .. "; Path=/; HttpOnly")
  end
  return draw <= weight
end

function request.canary(txn, _, backend, ...)
  if has_endpoints(txn, backend) and selects_canary(txn, ...) then txn:set_var("txn.backend_name", backend) end
end

local function replace_prefix(text, from, to) return text:sub(1, #from) == from and to .. text:sub(#from + 1) or text end

local function edit_header(txn, name, edit)
  local values = txn.http:res_get_headers()[name]
  if not values then return end
  txn.http:res_del_header(name)
  for i = 0, #values do txn.http:res_add_header(name, (edit(values[i]))) end
end

local function edit_cookies(txn, attribute, edit)
  edit_header(txn, "set-cookie", function(cookie)
    return cookie:gsub(";%s*(%a+)=([^;]*)", function(name, value)
      if name:lower() == attribute then return "; " .. name .. "=" .. edit(value) end
    end)
  end)
end

function response.cookie_domain(txn, _, from, to)
  edit_cookies(txn, "domain", function(domain) return domain:lower():match("^%.?(.*)") == from:lower():match("^%.?(.*)") and to or domain end)
end

function response.cookie_path(txn, _, from, to)
  edit_cookies(txn, "path", function(path) return replace_prefix(path, from, to) end)
end

-- The request is no longer readable when the response arrives.
function request.location(txn, state, from, to)
  txn:set_var("txn.location_from", A.expand(txn, state, from))
  txn:set_var("txn.location_to", A.expand(txn, state, to))
end

function response.location(txn)
  edit_header(txn, "location", function(url) return replace_prefix(url, txn:get_var("txn.location_from"), txn:get_var("txn.location_to")) end)
end
