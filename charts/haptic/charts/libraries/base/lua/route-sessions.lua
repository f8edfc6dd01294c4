-- Session persistence. The client holds all state, so every HAProxy pod gives the same answer.
--
-- A token is "START CHOICE POD", encrypted with AES-GCM under the route's key. A client can therefore neither extend
-- a session nor pick a pod, and no other route accepts the token. Routes may use the same cookie or header, so its
-- value is a list of tokens, separated by dots.
--
-- HAProxy's cookie persistence does the rest, through a cookie that exists only inside the proxy: the request names
-- the session's pod in it, and the backend sets it whenever another pod has answered.

local R = Routes
local MAX_TOKENS, MAX_TOKEN_LENGTH = 8, 420
local NONCE_BYTES, TAG_BYTES = 12, 16
-- The fields of a choice, after its weight.
local BACKEND, STEPS, ID, POD_BACKEND, WIDTH = 1, 2, 3, 4, 5

local function bytes_of(hex) return (hex:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end)) end

local function seal(txn, key, text)
  local c = txn.c
  local nonce = c:sha1(txn.f:uuid() .. R.milliseconds()):sub(1, NONCE_BYTES)
  local sealed = c:aes_gcm_enc(text, 128, c:base64(nonce), c:base64(bytes_of(key)), "txn.session_tag")
  return c:ub64enc(nonce .. c:b64dec(txn:get_var("txn.session_tag")) .. sealed)
end

-- Returns nil for a token of another route, or a forged one.
local function unseal(txn, key, token)
  local c = txn.c
  local bytes = c:ub64dec(token) or ""
  if #bytes <= NONCE_BYTES + TAG_BYTES then return nil end
  local nonce, tag = bytes:sub(1, NONCE_BYTES), bytes:sub(NONCE_BYTES + 1, NONCE_BYTES + TAG_BYTES)
  local sealed = bytes:sub(NONCE_BYTES + TAG_BYTES + 1)
  return c:aes_gcm_dec(sealed, 128, c:base64(nonce), c:base64(bytes_of(key)), c:base64(tag))
end

-- Returns the text of this route's token, or nil, and the tokens of other routes.
local function read_tokens(txn, step)
  local own, others, count = nil, {}, 0
  for token in (txn:get_var("txn.session_tokens") or ""):gmatch("[%w_-]+") do
    count = count + 1
    if count > MAX_TOKENS then break end
    if #token <= MAX_TOKEN_LENGTH then
      local text = not own and unseal(txn, step.key, token)
      if text then own = text elseif #others < MAX_TOKENS - 1 then others[#others + 1] = token end
    end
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
  for i = 1, #step.choices, WIDTH do
    if step.choices[i + ID] == id and is_serving(txn, step.choices[i + POD_BACKEND], pod) then return i, pod end
  end
end

-- A client must not pick a pod by sending the internal cookie itself.
local function set_pod_cookie(txn, pod)
  if (txn.f:req_cook_cnt(R.pod_cookie) or 0) > 0 then
    local cookies = {}
    for i = 1, txn.f:req_fhdr_cnt("cookie") do cookies[i] = txn.f:req_fhdr("cookie", i) end
    local renamed = table.concat(cookies, "; "):gsub(R.pod_cookie:gsub("%p", "%%%0"), "ignored-%0")
    R.set_request_header(txn, "cookie", renamed)
  end
  if pod then R.add_request_header(txn, "cookie", R.pod_cookie .. "=" .. pod) end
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
  local text, others = read_tokens(txn, step)
  local position, pod = resume(txn, step, text)
  if not position and step.total == 0 then return end
  position = position or R.choose(step, WIDTH)
  R.set_var(txn, "txn.backend_name", step.choices[position + BACKEND])
  local reply = R.run(R.request, context, R.decode_chain(step.choices[position + STEPS]))
  if reply then return reply end
  set_pod_cookie(txn, pod)
  R.on_response(txn, "session", step.choices[position + ID], table.concat(others, "."))
end

-- Removes the internal cookie from the response. Returns its pod, and whether the other cookies still fit.
local function take_pod_cookie(txn)
  local pod, cookies = nil, {}
  for i = 1, txn.f:res_fhdr_cnt("set-cookie") do
    local cookie = txn.f:res_fhdr("set-cookie", i)
    local name, value = cookie:match("^([^=]*)=([^;]*)")
    if name == R.pod_cookie then pod = value else table.insert(cookies, cookie) end
  end
  if not pod then return nil, true end
  txn.http:res_del_header("set-cookie")
  for _, cookie in ipairs(cookies) do
    if not R.add_response_header(txn, "set-cookie", cookie) then return pod, false end
  end
  return pod, true
end

local function cookie_attributes(txn, step)
  local attributes = "; Path=" .. step.path .. "; HttpOnly; SameSite=Strict"
  if txn:get_var("txn.scheme") == "https" then attributes = attributes .. "; Secure" end
  return step.is_permanent and attributes .. "; Max-Age=" .. (step.timeout + 999) // 1000 or attributes
end

function R.response_edits.session(txn, id, others)
  local pod, fits = take_pod_cookie(txn)
  if not pod or not fits then return fits end
  local step = R.decode_chain(txn:get_var("txn.policy")).named.session
  local tokens = seal(txn, step.key, ("%d %s %s"):format(R.milliseconds(), id, pod))
  if others ~= "" then tokens = tokens .. "." .. others end
  if step.is_header then return R.response_edits.set(txn, step.name, tokens) end
  return R.add_response_header(txn, "set-cookie", step.name .. "=" .. tokens .. cookie_attributes(txn, step))
end
