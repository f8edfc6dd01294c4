-- Rewrites and redirects that build on each other: each starts from the result of the one before, and the first from
-- the normalized path that routing has used.

local R = Routes
local request = R.request
local DEFAULT_PORTS = { http = "80", https = "443" }

function R.is_rewritten(txn) return R.request_uri(txn) ~= txn.sf:pathq() end

local function current_path(txn) return R.is_rewritten(txn) and txn.sf:path() or txn:get_var("txn.path") end

local function current_uri(txn) return current_path(txn) .. txn.sf:pathq():match("^[^?]*(.*)") end

-- A step's Host header takes effect only after all steps.
function R.current_host(txn) return txn:get_var("txn.filters_host") or txn.sf:req_fhdr("host") end

function R.current_url(txn) return R.client_port(txn) .. "://" .. R.current_host(txn) .. current_uri(txn) end

-- Cutting a segment can leave a dot segment, as /api does of /api../admin.
local function set_path(context, path)
  if ("/" .. R.decode(path) .. "/"):find("[/\\]%.%.?[/\\;]") then R.fail("dot_segment", 400) end
  request.set_path(context, { path = path })
  -- An empty path is sent as "/", but the next rewrite does not see that slash.
  R.set_var(context.txn, "txn.haptic_path_length", #path)
end

local function path_to_rewrite(txn)
  if txn:get_var("txn.dot_segments") then R.fail("dot_segment", 400) end
  return txn:get_var("txn.haptic_path_length") == 0 and "" or current_path(txn)
end

function request.add_prefix(context, step) set_path(context, step.prefix .. path_to_rewrite(context.txn)) end

function request.strip_prefix(context, step)
  local path = path_to_rewrite(context.txn)
  local decoded = R.decode(path)
  for prefix in step.prefixes:gmatch("%S+") do
    prefix = R.decode(prefix)
    if R.has_prefix(decoded, prefix) then
      local position = 1
      for _ = 1, #prefix do position = position + (path:find("^%%%x%x", position) and 3 or 1) end
      set_path(context, step.keeps_slash and position > #path and "/" or path:sub(position))
      return R.add_request_header(context.txn, "x-forwarded-prefix", prefix)
    end
  end
end

function request.strip_pattern(context, step)
  local decoded = R.decode(path_to_rewrite(context.txn))
  for _, pattern in ipairs(step.patterns) do
    local groups = R.captures(context, pattern, decoded)
    if groups and groups[1] ~= "" then
      -- The prefix goes into a header.
      if groups[1]:find("%c") then return { status = 400 } end
      return request.strip_prefix(context, { prefixes = R.encode(groups[1]), keeps_slash = true })
    end
  end
end

-- Returns the groups of the first match after `offset` bytes, and the offset of its end. groups[2] is the match.
local function find_match(context, pattern, subject, offset)
  -- The subject keeps one earlier byte, so that ^ and \b see that this is not its start.
  local skipped, lead = math.max(offset - 1, 0), offset == 0 and "(?s:.*?)" or "(?s:.+?)"
  local groups = R.captures(context, lead .. "(" .. pattern .. "\\E)", subject:sub(skipped + 1))
  return groups, groups and skipped + #groups[1]
end

-- In a replacement, ${N} is a group and ${} a dollar sign.
local function fill_in(replacement, groups)
  return (replacement:gsub("%${(%d?)}", function(number)
    return number == "" and "$" or groups[tonumber(number) + 2] or ""
  end))
end

-- Replaces every match, except an empty one directly after another. Returns nil without a match.
local function replace_all(context, step, subject)
  local is_anchored = R.anywhere(step.pattern) == step.pattern
  local result, copied, offset = nil, 0, 0
  repeat
    local groups, stop = find_match(context, step.pattern, subject, offset)
    if not groups then break end
    if not result or stop > copied then
      result = (result or "") .. subject:sub(copied + 1, stop - #groups[2]) .. fill_in(step.replacement, groups)
      if #result > R.buffer_size then R.fail("uri_too_long", 414) end
    end
    copied, offset = stop, math.max(stop, offset + 1)
  until is_anchored or offset > #subject or copied == #subject
  return result and result .. subject:sub(copied + 1)
end

function request.replace_path(context, step)
  local path = path_to_rewrite(context.txn)
  local replaced = step.pattern == "" and step.replacement or replace_all(context, step, path)
  if not replaced then return end
  local is_malformed = replaced:find("^[^/]") or replaced:gsub("%%%x%x", ""):find("%", 1, true)
  if is_malformed then return { status = 400 } end
  set_path(context, replaced)
  R.add_request_header(context.txn, "x-replaced-path", path)
end

-- Any method but GET gets a status that makes the client repeat it.
local function redirect(txn, step, location, reason)
  local statuses = step.is_permanent and { get = 301, other = 308 } or { get = 302, other = 307 }
  local status = txn.sf:method() == "GET" and statuses.get or statuses.other
  local reply = R.redirect(status, R.encode(location, "[%c \128-\255]"))
  reply.reason = reason
  return reply
end

function request.pattern_redirect(context, step)
  local url = R.current_url(context.txn)
  local location = replace_all(context, step, url)
  if not location or location == url then return end
  local before_query, rest = location:match("^([^?]*)(.*)")
  return redirect(context.txn, step, R.encode(before_query, '["<>\\^`{|}]') .. rest, "redirect")
end

local function origin(scheme, host, port)
  return scheme .. "://" .. host .. ((port == "" or port == DEFAULT_PORTS[scheme]) and "" or ":" .. port)
end

function request.scheme_redirect(context, step)
  local txn, authority = context.txn, R.current_host(context.txn)
  local host, port = authority:gsub(":%d*$", ""), authority:match(":(%d+)$") or ""
  -- Only HAProxy or an earlier step can have set this header.
  local scheme = txn.sf:req_fhdr("x-forwarded-proto"):lower():gsub("^ws", "http")
  if not DEFAULT_PORTS[scheme] or R.is_subrequest(txn) then scheme = txn:get_var("txn.scheme") end
  local target = origin(step.scheme, host, step.port)
  if target == origin(scheme, host, port) then return end
  return redirect(txn, step, target .. current_uri(txn), step.scheme == "https" and "https_redirect" or "redirect")
end
