-- Guards on the client's address, the request's shape and the client certificate.

local R = Routes
local request, check = R.request, R.check
local address_lists = Map.new(R.maps.addresses, Map._beg)

-- route/addresses.yaml describes the map. Every list has an entry for all addresses, so no result means no list.
function R.is_listed(txn, list)
  if list == "" then return false end
  local key = txn:get_var("txn.client_key") or R.fail("no_client_address")
  return (address_lists:lookup(list .. key) or R.fail("route_changed", 503)) == "1"
end

function request.deny(context, step)
  return R.is_listed(context.txn, step.list) and { status = 403, reason = "address_denied" }
end

function check.allow(context, step)
  return not R.is_listed(context.txn, step.list) and { status = 403, reason = "address_denied" }
end

local function content_length(txn) return tonumber(txn.sf:req_fhdr("content-length")) or 0 end

-- route/body-hop.yaml counts a body of unknown length. A request may have several limits.
function request.body_size(context, step)
  local txn = context.txn
  if txn.f:req_fhdr("content-length") then return content_length(txn) > step.limit and { status = 413 } end
  R.set_var(txn, "txn.haptic_size_limit", math.min(step.limit, txn:get_var("txn.haptic_size_limit") or step.limit))
  if not step.is_default then R.set_var(txn, "txn.haptic_own_limit", 1) end
end

function request.allowed_methods(context, step)
  if R.has_word(step.methods, context.txn.sf:method()) then return end
  return { status = 405, headers = { { "allow", (step.methods:gsub(" ", ", ")) } } }
end

function request.require_headers(context, step)
  for name in step.names:gmatch("%S+") do
    if not context.txn.f:req_fhdr(name) then return { status = 400 } end
  end
end

function request.require_content_type(context, step)
  local txn = context.txn
  local has_body = R.has_word("POST PUT PATCH", txn.sf:method()) or content_length(txn) > 0
    or txn.f:req_fhdr("transfer-encoding")
  local media_type = txn.sf:req_fhdr("content-type"):lower():match("^[^;%s]*")
  return has_body and not R.has_word(step.types, media_type) and { status = 415 }
end

-- The X-SSL-Client-* headers describe only a verified certificate.
local function forward_certificate(txn, step, is_verified)
  local function set(name, value) R.set_request_header(txn, name, value) end
  R.clean_connection_header(txn)
  local encoded = step.forward and txn.c:base64(txn.f:ssl_c_der())
  set("ssl-client-subject-dn", txn.sf:ssl_c_s_dn("", 0, "rfc2253"))
  set("ssl-client-issuer-dn", txn.sf:ssl_c_i_dn("", 0, "rfc2253"))
  if encoded then
    local lines = encoded:gsub(("."):rep(64), "%0\n"):gsub("\n$", "")
    set("ssl-client-cert", R.encode("-----BEGIN CERTIFICATE-----\n" .. lines .. "\n-----END CERTIFICATE-----\n"))
  end
  if not is_verified then return end
  set("x-ssl-client-dn", txn.sf:ssl_c_s_dn())
  set("x-ssl-client-cn", txn.sf:ssl_c_s_dn("cn"))
  set("x-ssl-client-sha1", txn.c:hex(txn.f:ssl_c_sha1()))
  if encoded then set("x-ssl-client-cert", encoded) end
end

-- OpenSSL's errors for a certificate of an unknown issuer. The mode optional_no_ca leaves these to the pod.
local UNKNOWN_ISSUER = {
  [18] = "self-signed certificate",
  [19] = "self-signed certificate in certificate chain",
  [20] = "unable to get local issuer certificate",
  [21] = "unable to verify the first certificate",
  [27] = "certificate not trusted",
}

-- The SNI name selects the CA, and the Host header the route. A certificate counts only if that CA is the route's.
function request.client_certificate(context, step)
  local txn = context.txn
  -- An auth request has no handshake. The route of the client's own request checks the certificate.
  if R.is_subrequest(txn) then return end
  local sni = txn.sf:ssl_fc_sni():lower()
  if sni ~= "" and sni ~= txn:get_var("txn.host") then return { status = 421 } end
  local counts, reply = R.handshake_counts(txn, sni, step)
  if reply and (step.mode == "required" or reply.status == 421) then return reply end
  local has_expired = R.has_expired_certificate(txn)
  local verified = counts and not has_expired and R.is_true(txn.f:ssl_c_used()) and txn.f:ssl_c_verify() == 0
  R.set_request_header(txn, "ssl-client-verify", verified and "SUCCESS" or "NONE")
  if verified then
    local subject = txn.sf:ssl_c_s_dn("", 0, "rfc2253")
    if step.subject ~= "" and not R.matches(context, R.anywhere(step.subject), subject) then return { status = 403 } end
    forward_certificate(txn, step, true)
  elseif step.mode == "optional_no_ca" and step.subject == "" and not has_expired
    and UNKNOWN_ISSUER[txn.f:ssl_c_verify() or 0] then
    R.set_request_header(txn, "ssl-client-verify", "FAILED:" .. UNKNOWN_ISSUER[txn.f:ssl_c_verify()])
    forward_certificate(txn, step, false)
  elseif step.mode == "required" or step.subject ~= "" or has_expired or (txn.f:ssl_c_verify() or 0) ~= 0 then
    return step.error_page ~= "" and R.redirect(302, R.expand(context, step.error_page)) or { status = 403 }
  end
end

-- Only the certificate check can have set X-SSL-Client-CN.
function request.common_name(context, step)
  local name = context.txn.sf:req_fhdr("x-ssl-client-cn")
  if name ~= "" then return R.set_request_header(context.txn, step.identity, name) end
  context.txn.http:req_del_header(step.identity)
end

-- The client reused a connection to another host. 421 makes it open a new one.
function request.passthrough(context) return R.is_true(context.txn.f:ssl_fc()) and { status = 421 } end
