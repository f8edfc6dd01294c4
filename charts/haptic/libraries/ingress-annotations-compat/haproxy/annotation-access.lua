-- Steps that reject requests: address lists, limits, client certificates, and the combination of access checks.

local A = Annotations
local prepare, request, access = A.prepare, A.request, A.access

local parse_networks = A.memoize(function(list)
  local networks = { [""] = {}, ["!"] = {} }
  for sign, network in list:gmatch("(!?)(%S+)") do table.insert(networks[sign], (assert(core.parse_addr(network)))) end
  return networks
end)

local function contains(networks, address)
  for _, network in ipairs(networks) do
    if core.match_addr(address, network) then return true end
  end
  return false
end

local function is_listed(txn, list)
  if list == "" then return false end
  local networks, address = parse_networks(list), core.parse_addr((A.client(txn):gsub("^::ffff:(%d+%.)", "%1")))
  return contains(networks[""], address) and not contains(networks["!"], address)
end

function prepare.client_header(txn, _, name)
  local address = txn.sf:req_hdr_ip(name, -1)
  if address ~= "" then txn:set_var("txn.policy_client", address) end
end

function request.deny(txn, _, list) return is_listed(txn, list) and { status = 403 } end
function access.allow(txn, _, list) return not is_listed(txn, list) and { status = 403 } end

local function content_length(txn) return tonumber(txn.sf:req_fhdr("content-length")) or 0 end

function request.body_size(txn, _, limit) return content_length(txn) > tonumber(limit) and { status = 413 } end

function request.allowed_methods(txn, _, methods)
  methods = methods:upper()
  return not A.has_word(methods, txn.sf:method()) and { status = 405, headers = { { "allow", (methods:gsub(" ", ", ")) } } }
end

function request.require_headers(txn, _, names)
  for name in names:gmatch("%S+") do
    if not txn.f:req_fhdr(name) then return { status = 400 } end
  end
end

function request.require_content_type(txn, _, types)
  local has_body = A.has_word("POST PUT PATCH", txn.sf:method()) or content_length(txn) > 0 or txn.f:req_fhdr("transfer-encoding")
  return has_body and not A.has_word(types, txn.sf:req_fhdr("content-type"):lower():match("^[^;%s]*")) and { status = 415 }
end

function prepare.track(txn, state, counter, stick_table, key, exempt)
  if is_listed(txn, exempt) then return end
  key = A.expand(txn, state, key)
  txn:set_var("txn.limit_key", txn:get_var("txn.route_id"):match(".*/") .. (key == "" and A.client(txn) or "=" .. key))
  txn:set_var("txn.limit_table" .. counter, stick_table)
end

function request.connection_limit(txn, _, counter, limit, status)
  return (txn.f:sc_conn_cur(tonumber(counter)) or 0) > tonumber(limit) and { status = status }
end

-- Rejected requests are not counted, so a client that keeps sending still gets its share.
function request.rate_limit(txn, _, counter, limit, status)
  if (txn.f:sc_gpc0_rate(tonumber(counter)) or 0) >= tonumber(limit) then return { status = status } end
  txn.f:sc_inc_gpc0(tonumber(counter))
end

local function remove_headers(txn, patterns)
  for name in pairs(txn.http:req_get_headers()) do
    if not A.is_framing(name) and A.matches_header(patterns, name) then txn.http:req_del_header(name) end
  end
end

-- Only an access check may set these headers. A lone "*" would remove every header, so it only overwrites.
function request.identity_headers(_, state, patterns)
  state.reserved = (state.reserved or "") .. (" " .. patterns .. " "):gsub(" %* ", " ")
end

-- Runs the access checks. Those that pass add headers to state.identity.
function request.authorize(txn, state, satisfy)
  local rejection
  state.identity = {}
  for _, words in ipairs(state.steps) do
    local check = access[words[1]]
    if check then
      local reply = check(txn, state, table.unpack(words, 2))
      if reply and satisfy == "all" then return reply end
      -- Prefer the reply that lets the client sign in.
      if not reply or not rejection or rejection.status == 403 then rejection = reply end
      if not reply and satisfy == "any" then break end
    end
  end
  if rejection then return rejection end
  if not state.reserved then return end
  for _, header in ipairs(state.identity) do state.reserved = state.reserved .. " " .. header[1] end
  remove_headers(txn, state.reserved)
  for _, header in ipairs(state.identity) do
    if not A.is_framing(header[1]) then txn.http:req_add_header(header[1], (header[2]:gsub("%c", " "))) end
  end
end

local function forward_certificate(txn, subject, whole)
  local function set(name, value) txn.http:req_set_header(name, (value:gsub("%c", " "))) end
  set("ssl-client-subject-dn", subject)
  set("ssl-client-issuer-dn", txn.sf:ssl_c_i_dn("", 0, "rfc2253"))
  set("x-ssl-client-dn", txn.sf:ssl_c_s_dn())
  set("x-ssl-client-cn", txn.sf:ssl_c_s_dn("cn"))
  set("x-ssl-client-sha1", txn.c:hex(txn.f:ssl_c_sha1()))
  if whole then
    local encoded = txn.c:base64(txn.f:ssl_c_der())
    local lines = encoded:gsub(("."):rep(64), "%0\n"):gsub("\n$", "")
    set("x-ssl-client-cert", encoded)
    set("ssl-client-cert", A.encode("-----BEGIN CERTIFICATE-----\n" .. lines .. "\n-----END CERTIFICATE-----\n"))
  end
end

-- The SNI name selects the CA, and the Host header the route. A certificate counts only if that CA is the route's.
function request.client_certificate(txn, state, ca, mode, subject_pattern, error_page, forward)
  remove_headers(txn, "ssl-client-* x-ssl-client-*")
  local sni = txn.sf:ssl_fc_sni():lower()
  if sni ~= "" and sni ~= txn:get_var("txn.host") then return { status = 421 } end
  local verified_by = A.data:lookup("ca/" .. sni) or A.data:lookup("ca/" .. sni:gsub("^[^.]+", "*"))
  local verified = verified_by == ca and A.is_true(txn.f:ssl_c_used()) and txn.f:ssl_c_verify() == 0
  txn.http:req_set_header("ssl-client-verify", verified and "SUCCESS" or "NONE")
  if verified then
    local subject = txn.sf:ssl_c_s_dn("", 0, "rfc2253")
    if subject_pattern ~= "" and not A.regex(subject_pattern):exec(subject) then return { status = 403 } end
    forward_certificate(txn, subject, forward == "true")
  elseif mode == "required" or subject_pattern ~= "" then
    return error_page ~= "" and request.redirect(txn, state, 302, error_page) or { status = 403 }
  end
end
