-- Steps that rewrite the path or redirect. Rewriting starts from the path as the client sent it.

local R = Routes
local request = R.request
local DEFAULT_PORTS = { http = "80", https = "443" }

local function keep_request_uri(txn)
  if not txn:get_var("txn.request_uri") then R.set_var(txn, "txn.request_uri", txn.sf:pathq()) end
end

-- Dot segments could climb out of the new path.
local function reject_dot_segments(txn)
  if txn:get_var("txn.dot_segments") then R.fail("dot_segment", 400) end
end

function request.set_path(context, step)
  reject_dot_segments(context.txn)
  local path = R.encode(step.path, '[%c "#?\\\128-\255]')
  keep_request_uri(context.txn)
  if not context.txn.http:req_set_path(path:sub(1, 1) == "/" and path or "/" .. path) then R.fail("uri_too_long") end
  context.rewritten = true
end

-- Both prefixes come without a trailing slash. The client may spell the matched one differently, but with as many
-- segments.
function request.replace_prefix(context, step)
  local rest = R.original_path(context.txn)
  for _ in step.matched:gmatch("/") do rest = rest:match("^/*[^/]*(.*)") end
  request.set_path(context, { path = step.replacement .. rest })
end

-- A query in the target comes before the client's. A final "?" drops the client's.
function request.rewrite(context, step)
  local txn = context.txn
  reject_dot_segments(txn)
  local pattern = step.keep_rest and step.pattern or R.anywhere(step.pattern)
  local groups, path
  if context.rewritten then
    path = txn.sf:path()
    groups = R.captures(context, pattern, path)
  else
    groups, path = R.path_captures(context, pattern)
  end
  if not groups then return end
  context.groups = groups

  local target, drops_query = step.target:gsub("%?$", "")
  target = R.expand_target(context, target, step.keep_rest and path:sub(#groups[1] + 1))
  local query = txn.sf:query()
  if query ~= "" and drops_query == 0 then target = target .. (target:find("?", 1, true) and "&" or "?") .. query end
  keep_request_uri(txn)
  if not txn.http:req_set_uri(target) then R.fail("uri_too_long") end
  context.rewritten = true
end

function R.redirect(status, location)
  -- A path that starts with two slashes would name another host.
  return { status = status, headers = { { "location", (location:gsub("^/[/\\]+", "/")) } } }
end

function request.redirect_url(context, step) return R.redirect(step.status, R.expand(context, step.location)) end

-- If a trusted proxy has changed the scheme, the listener's port is not the one that the client used.
local function request_port(txn)
  local scheme = txn:get_var("txn.scheme")
  local is_translated = txn:get_var("txn.proxy_address") and (scheme == "https") ~= (txn.sf:ssl_fc() == "1")
  return is_translated and DEFAULT_PORTS[scheme] or tostring(txn:get_var("txn.listener_port"))
end

-- An empty field keeps the request's value. A new scheme implies its default port.
function request.redirect(context, step)
  local txn = context.txn
  local scheme = step.scheme ~= "" and step.scheme or txn:get_var("txn.scheme")
  local host = step.host ~= "" and step.host or txn:get_var("txn.host") or ""
  local port = step.port ~= "" and step.port or DEFAULT_PORTS[step.scheme] or request_port(txn)
  local authority = port == DEFAULT_PORTS[scheme] and host or host .. ":" .. port
  return R.redirect(step.status, scheme .. "://" .. authority .. txn.sf:pathq())
end

function request.root_redirect(context, step)
  if context.txn:get_var("txn.path") == "/" and step.location ~= "/" then
    return R.redirect(302, R.expand(context, step.location))
  end
end

function request.https_redirect(context, step)
  local txn = context.txn
  if txn:get_var("txn.scheme") == "http" and not R.has_prefix(txn:get_var("txn.path"), R.acme_path) then
    return request.redirect(context, { status = step.status, scheme = "https", host = "", port = step.port })
  end
end
