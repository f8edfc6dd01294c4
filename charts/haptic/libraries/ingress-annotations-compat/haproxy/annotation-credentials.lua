-- Access checks for passwords, API keys and JSON Web Tokens.

local A = Annotations
local credentials = Map.new(table.pack(...)[1], Map._str)

local MAX_PASSWORD_BYTES = 256
local CRYPT_ALPHABET = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
local MD5_BYTE_ORDER = { { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }

local function sha256(txn, text) return txn.c:hex(txn.c:sha2(text, 256)):lower() end

local function look_up(txn, id, name)
  local value = name and credentials:lookup(id .. "/" .. sha256(txn, name))
  return value and A.decode(value)
end

local function challenge(value) return { status = 401, headers = { { "www-authenticate", value } } } end

-- htpasswd writes $apr1$ hashes by default, and crypt(3) cannot verify them.
local function md5_crypt(txn, password, magic, salt)
  local function md5(text) return txn.c:digest(text, "md5") end
  local input = password .. magic .. salt .. md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local bits = #password
  while bits > 0 do
    input, bits = input .. (bits & 1 == 1 and "\0" or password:sub(1, 1)), bits >> 1
  end
  local digest = md5(input)
  for round = 0, 999 do
    local middle = (round % 3 ~= 0 and salt or "") .. (round % 7 ~= 0 and password or "")
    digest = md5(round & 1 == 1 and password .. middle .. digest or digest .. middle .. password)
  end
  local hash = magic .. salt .. "$"
  for _, positions in ipairs(MD5_BYTE_ORDER) do
    local value = 0
    for _, position in ipairs(positions) do value = value << 8 | digest:byte(position) end
    for _ = 0, #positions do
      hash, value = hash .. CRYPT_ALPHABET:sub(value % 64 + 1, value % 64 + 1), value >> 6
    end
  end
  return hash
end

local function verify_password(txn, userlist, hash, password)
  local magic, salt = hash:match("^(%$%l*1%$)([^$]+)")
  if magic then return md5_crypt(txn, password, magic, salt) == hash end
  local scheme, stored = hash:match("^{(%u+)}(.*)")
  if not scheme then return A.is_true(txn.f:http_auth(userlist)) end
  if scheme == "PLAIN" then return sha256(txn, password) == sha256(txn, stored) end
  stored = txn.sc:b64dec(stored)
  return txn.c:sha1(password .. stored:sub(21)) == stored:sub(1, 20)
end

-- Password hashes are slow by design, so successes are cached.
local is_valid = A.memoize(function(_, ...) return verify_password(...) or nil end)

-- With two Authorization headers, the application might read the one that was not checked.
local function authorization(txn, scheme)
  local name, value = txn.sf:req_fhdr("authorization"):match("^(%a+) +(%S+)$")
  if name and name:lower() == scheme and txn.f:req_fhdr_cnt("authorization") == 1 then return value end
end

function A.access.basic_auth(txn, _, id, realm)
  local user, password = txn.sc:b64dec(authorization(txn, "basic") or ""):match("^([^:%c]+):([^\0]*)$")
  local hash = look_up(txn, id, user)
  if hash and #password <= MAX_PASSWORD_BYTES and is_valid(sha256(txn, hash .. "\n" .. password), txn, id, hash, password) then return end
  return challenge('Basic realm="' .. realm:gsub('["\\]', "\\%0") .. '"')
end

function A.access.api_key(txn, state, id, header, parameter, consumer_header)
  local entry = look_up(txn, id, txn.f:req_fhdr(header) or parameter ~= "" and A.decode(txn.sf:url_param(parameter)))
  if not entry then return challenge("ApiKey") end
  if consumer_header ~= "" and entry ~= "=" then table.insert(state.identity, { consumer_header, entry:sub(2) }) end
end

-- A native rule verifies the signature between the two phases.
function A.prepare.jwt(txn, _, key)
  local token = authorization(txn, "bearer")
  if token then
    txn:set_var("txn.jwt", token)
    txn:set_var("txn.jwt_key", key)
  end
end

-- A list arrives as JSON text.
local function has_audience(txn, claim, audience)
  if type(claim) ~= "string" or claim:sub(1, 1) ~= "[" then return claim == audience end
  for i = 0, 63 do
    if txn.c:json_query(claim, "$[" .. i .. "]") == audience then return true end
  end
  return false
end

function A.access.jwt(txn, state, key, issuer, audience, required, forwarded)
  local token = txn:get_var("txn.jwt")
  if not token then return challenge("Bearer") end
  local invalid = challenge('Bearer error="invalid_token"')
  if txn:get_var("txn.jwt_signature") ~= 1 or txn.c:jwt_header_query(token, "$.alg") ~= key:match("^%w+") then return invalid end

  local payload = txn.sc:ub64dec(token:match("%.([^.]*)"))
  -- json_query rounds a number to six digits, unless it is an integer and requested as one.
  for _, name in ipairs({ "exp", "nbf" }) do payload = payload:gsub('("' .. name .. '"%s*:%s*%d+)%.%d+(%s*[,}])', "%1%2") end
  local function claim(name)
    local value = txn.c:json_query(payload, "$." .. name)
    return tonumber(value or "") and txn.c:json_query(payload, "$." .. name, "int") or value
  end
  local now = core.now().sec
  local expires, starts = tonumber(claim("exp") or math.huge), tonumber(claim("nbf") or 0)
  if not expires or not starts or now >= expires or now < starts then return invalid end
  if issuer ~= "" and claim("iss") ~= issuer then return invalid end
  if audience ~= "" and not has_audience(txn, claim("aud"), audience) then return invalid end
  for name in required:gmatch("%S+") do
    if claim(name) == nil then return invalid end
  end
  for name, header in forwarded:gmatch("(%S+):(%S+)") do
    local value = claim(name)
    if value ~= nil then table.insert(state.identity, { header, tostring(value) }) end
  end
end
