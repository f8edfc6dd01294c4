-- The access check for OpenID Connect sessions, and the requests to the sidecar that starts, renews and ends them.
-- route/sign-in.yaml describes the map, and moves the cookies from the request to txn.sign_in_cookies.
--
-- A session is sealed with AES-256-GCM. Its lines are the host, the expiry in Unix seconds, the subject, a salt, the
-- salted digests of the user's groups, and then headers for the pod. A word among the digests marks a verified address.

local R = Routes
local clients_file, sidecar = ...
local clients = Map.new(clients_file, Map._str)
local MAX_PARTS, MAX_CACHED_LENGTH, MAX_SIGN_OUTS, MAX_PAGE_BYTES = 3, 3800, 4, 8192
local DIGEST_LENGTH, GROUPS_HEADER = 8, "x-auth-request-groups"
local VERIFIED_EMAIL, EMAIL_HEADER = "email-verified", "x-auth-request-email"
R.features["sign-in"] = true

-- The native rules read only one Cookie header.
core.register_action("join_cookies", { "http-req" }, function(txn)
  local lines = {}
  for i = 1, txn.f:req_fhdr_cnt("cookie") do lines[i] = txn.f:req_fhdr("cookie", i) end
  txn.http:req_set_header("cookie", table.concat(lines, "; "))
end)

-- The request's cookies, each after "; ".
local function request_cookies(txn) return "; " .. (txn:get_var("txn.sign_in_cookies") or "") end

local function find_cookie(cookies, name)
  local _, stop = cookies:find(" " .. name .. "=", 1, true)
  return stop and cookies:sub(stop + 1, (cookies:find(";", stop, true) or 0) - 1)
end

-- A part that ends with "~" continues in the next cookie.
local function find_session(cookies, name)
  local sealed = find_cookie(cookies, name)
  for i = 1, MAX_PARTS - 1 do
    if not sealed or sealed:sub(-1) ~= "~" then break end
    sealed = sealed:sub(1, -2) .. (find_cookie(cookies, name .. "-" .. i) or "")
  end
  return sealed
end

local function open_session(_, txn, keys, sealed)
  for key in keys:gmatch("%x+") do
    local host, expires, subject, salt, digests, lines = (R.unseal(txn, key, sealed) or "")
      :match("^([^\n]*)\n(%d+)\n([^\n]*)\n([^\n]*)\n([^\n]*)\n(.*)")
    if host then
      local session = { host = host, expires = tonumber(expires), salt = salt, digests = digests, headers = {} }
      for name, value in ("\n" .. lines):gmatch("\n([%w._-]+): ([^\n]*)") do
        table.insert(session.headers, { name, value })
        session.names_groups = session.names_groups or name == GROUPS_HEADER
        if name == EMAIL_HEADER and R.has_word(digests, VERIFIED_EMAIL) then session.email = value:lower() end
      end
      session.consumer, session.groups_by_step = R.sha256(txn, "subject " .. subject), {}
      return session
    end
  end
end

local open_cached_session = R.memoize(open_session)

local function valid_session(txn, keys, cookies, name)
  local sealed = find_session(cookies, name)
  if not sealed then return nil end
  local open = #sealed <= MAX_CACHED_LENGTH and open_cached_session or open_session
  local session = open(keys .. "," .. sealed, txn, keys, sealed)
  return session and session.host == txn:get_var("txn.host") and core.now().sec < session.expires and session or nil
end

-- The last fields of the step are groups, and after an empty one, addresses and @domains.
local allow_lists = R.memoize(function(_, step)
  local lists = { groups = {} }
  for _, entry in ipairs(step.groups) do
    if entry == "" then
      lists.emails = lists.emails or {}
    elseif lists.emails then
      lists.emails[entry] = true
    else
      table.insert(lists.groups, entry)
    end
  end
  return lists
end)

local function has_allowed_email(session, emails)
  local domain = session.email and session.email:match("^[^@]+(@[^@]+)$")
  return domain and (emails[session.email] or emails[domain])
end

-- Those of the step's groups that the user has.
local function shared_groups(txn, session, step)
  if not session.groups_by_step[step.text] then
    local shared = {}
    for _, group in ipairs(allow_lists(step.text, step).groups) do
      local digest = txn.c:ub64enc(txn.c:sha2(session.salt .. group, 256)):sub(1, DIGEST_LENGTH)
      if R.has_word(session.digests, digest) then shared[#shared + 1] = group end
    end
    session.groups_by_step[step.text] = shared
  end
  return session.groups_by_step[step.text]
end

local function settings_of(id) return (clients:lookup(id) or ""):match(",(.*)") end

-- Returns the sidecar's response as a reply.
local function ask_sidecar(context, path, settings)
  local cookies = {}
  for cookie in request_cookies(context.txn):gmatch("[^;%s]+") do
    if cookie:find("^haptic%-sso%-") or cookie:find("^__Host%-haptic%-sso%-") then cookies[#cookies + 1] = cookie end
  end
  local lines = R.expand(context, "host: sign-in\r\nconnection: close\r\nx-haptic-origin: $scheme://$http_host\r\n"
    .. "x-haptic-host: $host\r\nx-haptic-uri: $request_uri\r\n")
  if settings ~= "" then lines = lines .. "x-haptic-settings: " .. settings .. "\r\n" end
  if cookies[1] then lines = lines .. "cookie: " .. table.concat(cookies, "; ") .. "\r\n" end
  local response, body = R.open_request(sidecar, "GET", path, lines)
  if not response then return { status = 503, reason = "sign_in_unavailable" } end
  local page = body and body:read_up_to(MAX_PAGE_BYTES)
  if body then body:close() end
  local headers = R.select_headers(response, "location set-cookie content-type")
  return {
    status = response.status, headers = headers, body = page ~= "" and page or nil,
    reason = response.fields["x-haptic-reason"], no_store = true,
  }
end

-- Returns the cookies that the sidecar has set, or else a reply if it cannot tell whether the user is still signed in.
local function refresh(context, settings)
  local reply, cookies = ask_sidecar(context, "/refresh", settings), ""
  if reply.status >= 500 then return nil, reply end
  if reply.status ~= 204 then return "" end
  for _, header in ipairs(reply.headers) do
    if header[1] == "set-cookie" then
      cookies = cookies .. "; " .. header[2]:match("^[^;]*")
      R.add_session_cookie(context.txn, header[2])
    end
  end
  R.restrict_caching(context.txn, "no-store")
  R.require_cookie_room(context.txn)
  return cookies
end

-- Only such a request can follow a redirect to the provider and be repeated afterwards.
local function is_page_load(txn)
  if not R.has_word("GET HEAD", txn.sf:method()) or R.is_subrequest(txn) then return false end
  local mode = txn.f:req_fhdr("sec-fetch-mode")
  if mode then return mode == "navigate" end
  return txn.sf:req_fhdr("accept"):find("text/html", 1, true) ~= nil
end

local function reject(context, step)
  if not is_page_load(context.txn) then return step.jwt and R.check.jwt(context, step.jwt) or { status = 401 } end
  local reply = ask_sidecar(context, "/start", settings_of(step.client) or R.fail("route_changed", 503))
  reply.is_preferred = reply.status == 302
  return reply
end

-- step.jwt is the JWT check of the same authorize step, if there is one. It decides about requests with a token.
function R.check.sign_in(context, step)
  local txn = context.txn
  if step.jwt and R.has_token(txn, step.jwt) then return R.check.jwt(context, step.jwt) end
  local cookies = request_cookies(txn)
  if cookies == "; " then return reject(context, step) end
  local keys = (clients:lookup(step.client) or R.fail("route_changed", 503)):match("^[^,]*")
  local name = (txn:get_var("txn.scheme") == "https" and "__Host-haptic-sso-" or "haptic-sso-") .. step.client
  local session = valid_session(txn, keys, cookies, name)
  if not session and find_cookie(cookies, name .. "-r") then
    local renewed, failure = refresh(context, settings_of(step.client) or "")
    if not renewed then return failure end
    -- A later check of the same client must not refresh again.
    R.set_var(txn, "txn.sign_in_cookies", renewed .. cookies)
    session = valid_session(txn, keys, renewed, name)
  end
  if not session then return reject(context, step) end
  local lists = allow_lists(step.text, step)
  if lists.emails and not has_allowed_email(session, lists.emails) then
    return { status = 403, reason = "email_denied" }
  end
  if lists.groups[1] then
    local groups = shared_groups(txn, session, step)
    if not groups[1] then return { status = 403, reason = "group_denied" } end
    if not session.names_groups then table.insert(context.identity, { GROUPS_HEADER, table.concat(groups, ",") }) end
  end
  R.set_consumer(txn, session.consumer)
  table.move(session.headers, 1, #session.headers, #context.identity + 1, context.identity)
end

function R.request.sign_in_callback(context)
  local id = context.txn.sf:url_param("state"):match("^[^.]*%.(%x*)")
  return ask_sidecar(context, "/callback", settings_of(id) or R.fail("route_changed", 503))
end

function R.request.sign_out(context)
  local seen, all = {}, {}
  for id in request_cookies(context.txn):gmatch("haptic%-sso%-(%x+)") do
    if not seen[id] and #all < MAX_SIGN_OUTS then all[#all + 1] = settings_of(id) end
    seen[id] = true
  end
  return ask_sidecar(context, "/sign-out", table.concat(all, ","))
end
