-- The access check for JSON Web Tokens.

local R = Routes
-- Results of HAProxy's converters. Any other means that the key could not be used.
local VALID, WRONG_SIGNATURE, MALFORMED = "1", "0", "-3"
-- jwt_verify_cert does not wait for the lock of the certificate store. While another thread's lookup or the runtime
-- API holds it, the result is that of an unknown key (-5), so a failure is retried.
local MAX_RETRY_DELAY_MS = 256
-- Bounds the work for a forged token.
local MAX_TRIED_KEYS = 8

local function decode_object(txn, part)
  local node = R.parse_json(txn.sc:ub64dec(part))
  return node and node.type == "object" and node or nil
end

-- Anyone can register an address that the provider has not verified. Some providers send the flag as a string.
local function decode_claims(txn, payload)
  local claims = decode_object(txn, payload)
  if claims and (claims.members.email_verified or {}).text == "false" then claims.members.email = nil end
  return claims
end

-- The keys that may have signed a token: all, unless both the token and the key have a kid and those differ.
local function candidates(txn, keys, kid)
  local wanted, found = kid and kid.type == "string" and kid.text ~= "" and R.sha256(txn, kid.text):sub(1, 8), {}
  for key, digest in keys:gmatch("([^ :]+):?(%x*)") do
    if digest == wanted then
      table.insert(found, 1, key)
    elseif not wanted or digest == "" then
      table.insert(found, key)
    end
  end
  return table.move(found, 1, math.min(#found, MAX_TRIED_KEYS), 1, {})
end

-- Returns VALID if one of the keys signed the token. Otherwise returns the result of a key that could not be used,
-- which is "" if no rule names it, or else WRONG_SIGNATURE.
local function verify(keys, token)
  local failure = WRONG_SIGNATURE
  for _, key in ipairs(keys) do
    local lines = "x-key: " .. key .. "\r\nauthorization: Bearer " .. token .. "\r\n"
    local result = R.internal_check("/token", lines).fields["x-verified"] or ""
    if result == VALID then return VALID end
    if result ~= WRONG_SIGNATURE and result ~= MALFORMED then failure = result end
  end
  return failure
end

-- Returns the claims if one of the step's keys signed the token.
local verified_claims = R.memoize(function(_, txn, step, token)
  local header, payload = token:match("^([%w_-]+)%.([%w_-]+)%.[%w_-]+$")
  header = header and decode_object(txn, header)
  if not header or (header.members.alg or {}).text ~= step.algorithm then return nil end
  -- No extension is understood, so a critical one makes the token invalid (RFC 7515, section 4.1.11).
  if header.members.crit then return nil end
  local keys, delay = candidates(txn, step.keys, header.members.kid), 1
  while true do
    local result = verify(keys, token)
    if result == VALID then return decode_claims(txn, payload) end
    if result == WRONG_SIGNATURE then return nil end
    -- A 401 would tell the client to discard a token that may be valid.
    if result == "" or delay > MAX_RETRY_DELAY_MS then R.fail("key_not_loaded", 503) end
    core.msleep(delay)
    delay = delay * 4
  end
end)

-- A dot is part of a name, or selects a nested claim, as in kubernetes.io.namespace. null counts as absent.
local function claim(object, name)
  if not object or object.type ~= "object" then return nil end
  local node = object.members[name]
  if node then return node.type ~= "null" and node or nil end
  for dot in name:gmatch("()%.") do
    node = claim(object.members[name:sub(1, dot - 1)], name:sub(dot + 1))
    if node then return node end
  end
end

local function is_current(claims, step)
  local function date(name, default)
    local node = claims.members[name]
    if not node then return default end
    return tonumber(node.text)
  end
  local expires, starts, now = date("exp", math.huge), date("nbf", 0), R.milliseconds() / 1000
  return expires and starts and now - step.late < expires and now + step.early >= starts
end

local function is_text(node, text) return node and node.type == "string" and node.text == text end

-- Whether the claim is the text, or a list that has it.
local function includes(node, text)
  for _, member in ipairs(node and node.type == "array" and node.members or { node }) do
    if is_text(member, text) then return true end
  end
  return false
end

-- An item of a policy is one name, even with spaces or commas. Stored policies may also list several in one item.
local function has_required(claims, item)
  if claim(claims, item) then return true end
  for name in item:gmatch("[^,%s]+") do
    if not claim(claims, name) then return false end
  end
  return item:find("[^,%s]") ~= nil
end

local function satisfies(claims, step)
  for item in step.required:gmatch("%S+") do
    if not has_required(claims, R.decode_query(item)) then return false end
  end
  return is_current(claims, step)
    and (step.issuer == "" or is_text(claims.members.iss, step.issuer))
    and (step.audience == "" or includes(claims.members.aud, step.audience))
end

local function has_group(claims, step)
  for _, group in ipairs(step.groups) do
    if includes(claim(claims, step.claim), group) then return true end
  end
  return #step.groups == 0
end

-- RFC 9068 has the words of `scope`. Some issuers send `scp` instead, or a list.
local function has_scopes(claims, step)
  local granted = claim(claims, "scope") or claim(claims, "scp")
  for scope in step.scopes:gmatch("%S+") do
    local is_word = granted and granted.type == "string" and R.has_word(granted.text, scope)
    if not is_word and not includes(granted, scope) then return false end
  end
  return true
end

-- RFC 6750 defines the error codes, and RFC 9728 the link to the metadata.
local function challenge(context, step, code)
  local parameters = { code and 'error="' .. code .. '"' }
  if code == "insufficient_scope" and step.scopes ~= "" then
    table.insert(parameters, 'scope="' .. step.scopes .. '"')
  end
  if step.metadata ~= "" then
    local url = R.encode(R.expand(context, "$scheme://$http_host") .. step.metadata, '["\\%c ]')
    table.insert(parameters, 'resource_metadata="' .. url .. '"')
  end
  return R.challenge(#parameters == 0 and "Bearer" or "Bearer " .. table.concat(parameters, ", "))
end

-- As sign-in sends a list. The application would read an item with a comma as two.
local function join_items(node)
  local items = {}
  for _, item in ipairs(node.members) do
    if item.type ~= "string" or not item.text:find(",", 1, true) then items[#items + 1] = item.text end
  end
  return table.concat(items, ",")
end

function R.check.jwt(context, step)
  if step.keys == "" then return { status = 503, reason = "no_token_keys" } end
  local txn = context.txn
  local token = R.authorization(txn, "bearer")
  if not token then return challenge(context, step) end
  local claims = verified_claims(step.keys .. R.sha256(txn, token), txn, step, token)
  if not claims or not satisfies(claims, step) then return challenge(context, step, "invalid_token") end
  if not has_group(claims, step) or not has_scopes(claims, step) then
    return { status = 403, headers = challenge(context, step, "insufficient_scope").headers }
  end
  local subject = claim(claims, "sub")
  R.identify(txn, subject and "subject " .. subject.text or "token " .. token, not subject)
  for name, header, comma in step.forwarded:gmatch("(%S+):([^%s,]+)(,?)") do
    local node = claim(claims, R.decode_query(name))
    local value = node and (comma ~= "" and node.type == "array" and join_items(node) or node.text)
    if value then table.insert(context.identity, { header, value }) end
  end
end
