-- Sticky sessions. The client holds all state, so every HAProxy pod gives the same answer.
--
-- HAProxy's cookie persistence selects the pod, through a cookie that exists only inside the proxy: the request names
-- the session's pod in it, and the backend sets it whenever another pod has answered. This file translates between
-- that cookie and the client's cookie or header. Several sessions may share one, so its value is a list of tokens.
--
-- The scope of a session determines its token:
--   route    "START CHOICE POD", encrypted with AES-GCM under the route's key. A client can neither extend a session
--            nor pick a pod, and no other route accepts the token. Dots separate these tokens.
--   backend  The server's cookie value, so every route to that pod accepts it. "|" separates these tokens. One that
--            joins others ends with ":" and a tag of its backend, by which its successor finds and replaces it.
-- If both scopes share a cookie, the tokens of routes come first, and "|" separates them from those of backends.
--
-- A pod may issue its own session ID in a route's session header. The client then holds "TOKENS~ID", and pods get "ID".

local R = Routes
local MAX_TOKENS, MAX_TOKEN_LENGTH = 8, 420
local NONCE_BYTES, TAG_BYTES = 12, 16
local MIN_SEALED_LENGTH = (NONCE_BYTES + TAG_BYTES) * 4 // 3
-- An MCP client takes any value of this header for a session of the pod, even in a 401.
local MCP_HEADER = "mcp-session-id"
-- Servers with these names stand for a whole Service, not for one pod.
local SERVICE_SERVERS = { ["cluster-ip"] = true, ["external"] = true }
-- The fields of a choice, after its weight.
local BACKEND, STEPS, ID, POD_BACKEND, WIDTH = 1, 2, 3, 4, 5

-- The request's cookies, each after a separator.
local function request_cookies(txn)
  local lines = { "" }
  for i = 1, txn.f:req_fhdr_cnt("cookie") do lines[i + 1] = txn.f:req_fhdr("cookie", i) end
  return table.concat(lines, "; ")
end

local function cookie_pattern(name) return "[;,]%s*" .. name:gsub("%p", "%%%0") .. "%s*=([^;,]*)" end

-- Of the tokens in a text, those that count.
local function list_tokens(text, pattern)
  local tokens, count = {}, 0
  for token in text:gmatch(pattern) do
    count = count + 1
    if count > MAX_TOKENS then break end
    if #token <= MAX_TOKEN_LENGTH then tokens[#tokens + 1] = token end
  end
  return tokens
end

-- Returns the tokens of routes and those of backends. A hash or a pod's name has no capital letter.
local function split_tokens(text)
  local sealed, plain = {}, {}
  for part in (text or ""):gmatch("[^|]+") do
    table.insert(#part >= MIN_SEALED_LENGTH and part:find("%u") and sealed or plain, part)
  end
  return list_tokens(table.concat(sealed, "."), "[%w_-]+"), list_tokens(table.concat(plain, "|"), "%w[%w._:-]*")
end

local function join_scopes(of_routes, of_backends)
  return of_routes .. (of_routes ~= "" and of_backends ~= "" and "|" or "") .. of_backends
end

-- The backend uses the first of the pods that it has. A client must not pick one by sending the internal cookie itself.
local function request_pods(txn, pods, hidden_cookie)
  local sent = request_cookies(txn)
  local cookies = hidden_cookie and sent:gsub(cookie_pattern(hidden_cookie), "") or sent
  if (txn.f:req_cook_cnt(R.pod_cookie) or 0) > 0 then
    cookies = cookies:gsub(R.pod_cookie:gsub("%p", "%%%0"), "ignored-%0")
  end
  if cookies ~= sent then
    txn.http:req_del_header("cookie")
    if cookies ~= "" then R.add_request_header(txn, "cookie", (cookies:gsub("^[;,]%s*", ""))) end
  end
  local prefix = R.pod_cookie .. "="
  if pods[1] then R.add_request_header(txn, "cookie", prefix .. table.concat(pods, "; " .. prefix)) end
end

-- Removes the internal cookie from the response, and the hidden one. Returns the pod of a new session, and whether
-- the other cookies still fit.
local function take_pod(txn, hidden_cookie)
  local pod, cookies, count = nil, {}, txn.f:res_fhdr_cnt("set-cookie")
  for i = 1, count do
    local cookie = txn.f:res_fhdr("set-cookie", i)
    local name, value = cookie:match("^([^=]*)=([^;]*)")
    if name == R.pod_cookie then
      pod = value
    elseif not name or name ~= hidden_cookie then
      cookies[#cookies + 1] = cookie
    end
  end
  if #cookies == count then return nil, true end
  txn.http:res_del_header("set-cookie")
  for _, cookie in ipairs(cookies) do
    if not R.add_response_header(txn, "set-cookie", cookie) then return pod, false end
  end
  return pod, true
end

local function join_tokens(own, others, separator)
  return table.concat(table.move(others, 1, math.min(#others, MAX_TOKENS - 1), 2, { own }), separator)
end

-- Sessions of a route: the step "session".

local function bytes_of(hex) return (hex:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end)) end

local function seal(txn, key, text)
  local c = txn.c
  local nonce = c:sha1(txn.f:uuid() .. R.milliseconds()):sub(1, NONCE_BYTES)
  local sealed = c:aes_gcm_enc(text, 128, c:base64(nonce), c:base64(bytes_of(key)), "txn.session_tag")
  return c:ub64enc(nonce .. c:b64dec(txn:get_var("txn.session_tag")) .. sealed)
end

-- The key is in hex. Returns nil for a token of another key, or a forged one. The tag has a fixed length, because
-- HAProxy 3.0 accepts a shortened one.
function R.unseal(txn, key, token)
  local c = txn.c
  local bytes = c:ub64dec(token) or ""
  if #bytes <= NONCE_BYTES + TAG_BYTES then return nil end
  local nonce, tag = bytes:sub(1, NONCE_BYTES), bytes:sub(NONCE_BYTES + 1, NONCE_BYTES + TAG_BYTES)
  local sealed = bytes:sub(NONCE_BYTES + TAG_BYTES + 1)
  return c:aes_gcm_dec(sealed, #key * 4, c:base64(nonce), c:base64(bytes_of(key)), c:base64(tag))
end

-- Returns the tokens that the client sent, and the pod's own session ID or nil.
local function read_client_value(txn, step)
  local value = txn:get_var("txn.session_tokens") or ""
  local tokens, issued = value:match("^([%w_.-]+)~(.+)")
  if step.is_header and split_tokens(tokens)[1] then return tokens, issued end
  return value, nil
end

-- Returns the text of this route's token, or nil, and the tokens of other routes.
local function read_tokens(txn, step, tokens)
  local own, others = nil, {}
  for _, token in ipairs((split_tokens(tokens))) do
    local text = not own and R.unseal(txn, step.key, token)
    if text then own = text else others[#others + 1] = token end
  end
  return own, others
end

-- The fetch raises an error for a server that does not exist.
local function is_serving(txn, backend, pod)
  local exists, is_up = pcall(txn.f.srv_is_up, txn.f, backend .. "/" .. pod)
  return exists and R.is_true(is_up) and R.has_endpoints(txn, backend)
end

-- Returns the position of the session's choice and its pod, or nil if the session has ended.
local function resume(txn, step, text)
  local start, id, pod = (text or ""):match("^(%d+) (%S+) (%S+)$")
  if not start or step.timeout > 0 and R.milliseconds() - tonumber(start) >= step.timeout then return nil end
  local choices, namespace = step.choices, ""
  for i = 1, #choices, WIDTH do
    if choices[i + ID] == id then
      if is_serving(txn, choices[i + POD_BACKEND], pod) then return i, pod end
      namespace = choices[i + POD_BACKEND]:match("^[^_]*_") or ""
    end
  end
  if SERVICE_SERVERS[pod:gsub("_addr%d$", "")] then return nil end
  -- A promotion moves a canary's pods to another Service. In another namespace, the name is another pod's.
  for i = 1, #choices, WIDTH do
    local backend = choices[i + POD_BACKEND]
    if R.has_prefix(backend, namespace) and is_serving(txn, backend, pod) then return i, pod end
  end
end

-- The route's filters may remove the header later.
function R.prepare.session(context, step)
  local fetches = context.txn.f
  local tokens
  if step.is_header then tokens = fetches:req_fhdr(step.name) else tokens = fetches:req_cook(step.name) end
  if tokens then R.set_var(context.txn, "txn.session_tokens", tokens) end
end

function R.request.session(context, step)
  local txn = context.txn
  local tokens, issued = read_client_value(txn, step)
  -- A filter may have replaced or removed the header.
  if issued and txn.f:req_fhdr(step.name) == txn:get_var("txn.session_tokens") then
    R.set_request_header(txn, step.name, issued)
  end
  local text, others = read_tokens(txn, step, tokens)
  local position, pod = resume(txn, step, text)
  if not position and step.total == 0 then return end
  position = position or R.choose(step, WIDTH)
  R.set_var(txn, "txn.backend_name", step.choices[position + BACKEND])
  local reply = R.run(R.request, context, R.decode_chain(step.choices[position + STEPS]))
  if reply then return reply end
  request_pods(txn, { pod })
  R.on_response(txn, "session", step.choices[position + ID], table.concat(others, "."))
end

local function cookie_attributes(txn, step)
  local attributes = "; Path=" .. step.path .. "; HttpOnly; SameSite=Strict"
  if txn:get_var("txn.scheme") == "https" then attributes = attributes .. "; Secure" end
  return step.is_permanent and attributes .. "; Max-Age=" .. (step.timeout + 999) // 1000 or attributes
end

-- `new_tokens` is nil while the session stays on its pod. A session that moves keeps its ID, which pods may share.
local function write_header(txn, step, new_tokens)
  local tokens, issued = read_client_value(txn, step)
  local has_tokens, of_pod = split_tokens(tokens)[1] ~= nil, txn.f:res_fhdr(step.name)
  -- A pod that echoes the tokens issues nothing.
  if has_tokens and of_pod == tokens then of_pod = nil end
  if not new_tokens and not (has_tokens and of_pod) then return true end
  tokens, issued = new_tokens or tokens, of_pod or issued or ""
  if issued ~= "" then return R.response_edits.set(txn, step.name, tokens .. "~" .. issued) end
  if not has_tokens and step.name:lower() == MCP_HEADER then return true end
  return R.response_edits.set(txn, step.name, tokens)
end

function R.response_edits.session(txn, id, others)
  local pod, fits = take_pod(txn)
  if not fits then return false end
  local step = R.decode_chain(txn:get_var("txn.policy")).named.session
  local token = pod and seal(txn, step.key, ("%d %s %s"):format(R.milliseconds(), id, pod))
  local tokens = token and join_tokens(token, list_tokens(others, "[^.]+"), ".")
  if step.is_header then return write_header(txn, step, tokens) end
  if not tokens then return true end
  local _, of_backends = split_tokens(txn:get_var("txn.session_tokens"))
  tokens = join_scopes(tokens, table.concat(of_backends, "|"))
  return R.add_response_header(txn, "set-cookie", step.name .. "=" .. tokens .. cookie_attributes(txn, step))
end

-- Sessions of a backend: actions in its own rules, so they follow any canary, split, fallback or hop.

-- A browser sends one cookie for each path that has set it. With the mode "hide", the pod gets none of them.
local function resume_in_backend(txn, name, mode)
  local values, pods = {}, {}
  for value in request_cookies(txn):gmatch(cookie_pattern(name)) do values[#values + 1] = value end
  local of_routes, tokens = split_tokens(table.concat(values, "|"))
  for i, token in ipairs(tokens) do pods[i] = token:match("^[^:]*") end
  R.set_var(txn, "txn.backend_tokens", join_scopes(table.concat(of_routes, "."), table.concat(tokens, "|")))
  request_pods(txn, pods, mode == "hide" and name)
end

core.register_action("session_resume", { "http-req" }, function(txn, name, mode)
  if R.catch(resume_in_backend, txn, name, mode) then return act.ERROR end
end, 2)

-- With the mode "preserve", a cookie of this name from the pod takes the place of the session's.
core.register_action("session_start", { "http-after-res" }, function(txn, name, mode, attributes)
  local pod, fits = take_pod(txn, mode ~= "preserve" and name)
  if not fits then return act.ERROR end
  if not pod or txn.f:res_cook_cnt(name) > 0 then return end
  local tag, others = ":" .. R.sha256(txn, txn.sf:be_name()):sub(1, 6), {}
  local of_routes, of_backends = split_tokens(txn:get_var("txn.backend_tokens"))
  for _, token in ipairs(of_backends) do
    if token:sub(-#tag) ~= tag then others[#others + 1] = token end
  end
  local tokens = join_scopes(table.concat(of_routes, "."), join_tokens(others[1] and pod .. tag or pod, others, "|"))
  if not R.add_response_header(txn, "set-cookie", name .. "=" .. tokens .. R.decode(attributes)) then
    return act.ERROR
  end
end, 3)
