-- The access check for JSON Web Tokens.

local R = Routes
-- Results of HAProxy's converters. Any other means that the key could not be used.
local VALID, WRONG_SIGNATURE, MALFORMED = "1", "0", "-3"
-- jwt_verify_cert sometimes fails for a loaded key while other threads verify tokens, so a failure is retried.
local MAX_RETRY_DELAY_MS = 256

local function decode_object(txn, part)
  local node = R.parse_json(txn.sc:ub64dec(part))
  return node and node.type == "object" and node or nil
end

-- Returns VALID if one of the keys signed the token. Otherwise returns the result of a key that could not be used,
-- which is "" if no rule names it, or else WRONG_SIGNATURE.
local function verify(keys, token)
  local failure = WRONG_SIGNATURE
  for key in keys:gmatch("%S+") do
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
  local delay = 1
  while true do
    local result = verify(step.keys, token)
    if result == VALID then return decode_object(txn, payload) end
    if result == WRONG_SIGNATURE then return nil end
    -- A 401 would tell the client to discard a token that may be valid.
    if result == "" or delay > MAX_RETRY_DELAY_MS then R.fail("key_not_loaded", 503) end
    core.msleep(delay)
    delay = delay * 4
  end
end)

-- A name with dots also selects a nested claim. null counts as absent.
local function claim(claims, name)
  local node = claims.members[name]
  if not node then
    node = claims
    for part in name:gmatch("[^.]+") do node = node and node.members and node.members[part] end
  end
  return node and node.type ~= "null" and node or nil
end

local function is_current(claims)
  local function date(name, default)
    local node = claims.members[name]
    if not node then return default end
    return tonumber(node.text)
  end
  local expires, starts, now = date("exp", math.huge), date("nbf", 0), R.milliseconds() / 1000
  return expires and starts and now < expires and now >= starts
end

local function is_text(node, text) return node and node.type == "string" and node.text == text end

-- Whether the claim is the text, or a list that has it.
local function includes(node, text)
  for _, member in ipairs(node and node.type == "array" and node.members or { node }) do
    if is_text(member, text) then return true end
  end
  return false
end

local function satisfies(claims, step)
  for name in step.required:gmatch("%S+") do
    if not claim(claims, name) then return false end
  end
  return is_current(claims)
    and (step.issuer == "" or is_text(claims.members.iss, step.issuer))
    and (step.audience == "" or includes(claims.members.aud, step.audience))
end

local function has_group(claims, step)
  for _, group in ipairs(step.groups) do
    if includes(claim(claims, step.claim), group) then return true end
  end
  return #step.groups == 0
end

-- RFC 6750 defines the error codes, and RFC 9728 the link to the metadata.
local function challenge(context, step, code)
  local parameters = { code and 'error="' .. code .. '"' }
  if step.metadata ~= "" then
    local url = R.encode(R.expand(context, "$scheme://$http_host") .. step.metadata, '["\\%c ]')
    table.insert(parameters, 'resource_metadata="' .. url .. '"')
  end
  return R.challenge(#parameters == 0 and "Bearer" or "Bearer " .. table.concat(parameters, ", "))
end

function R.check.jwt(context, step)
  local txn = context.txn
  local token = R.authorization(txn, "bearer")
  if not token then return challenge(context, step) end
  local claims = verified_claims(step.keys .. R.sha256(txn, token), txn, step, token)
  if not claims or not satisfies(claims, step) then return challenge(context, step, "invalid_token") end
  if not has_group(claims, step) then
    return { status = 403, headers = challenge(context, step, "insufficient_scope").headers }
  end
  local subject = claim(claims, "sub")
  R.identify(txn, subject and "subject " .. subject.text or "token " .. token, not subject)
  for name, header in step.forwarded:gmatch("(%S+):(%S+)") do
    local node = claim(claims, name)
    if node then table.insert(context.identity, { header, node.text }) end
  end
end
