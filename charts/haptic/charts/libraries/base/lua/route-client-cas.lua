-- Until a reload, handshakes use the CA bundle that this worker has loaded. This file decides whether a certificate
-- that such a bundle has verified still counts. CAMembers in ssl/ca-bundle.yaml describes a list of members.

local R = Routes

-- A resumed session has no verified chain.
local function root_name(txn)
  local name = R.is_true(txn.f:ssl_fc_is_resumed()) and "" or txn.sf:ssl_c_r_dn("cn")
  return name ~= "" and R.sha256(txn, name):sub(1, 16)
end

-- True if no member was removed, or if the client's chain ends at one that cannot be mistaken for a removed one.
function R.is_still_trusted(txn, loaded, wanted)
  if not loaded or not wanted then return false end
  local kept, removed = {}, {}
  for digest, name in loaded:gmatch("(%x+)%.(%x*)") do
    local names = wanted:find(digest, 1, true) and kept or removed
    names[name] = true
  end
  if not next(removed) then return true end
  local root = root_name(txn)
  return kept[root] and not removed[root] and not removed[""]
end

local function serial_number(txn)
  local digits = txn.sc:hex(txn.f:ssl_c_serial() or ""):lower()
  return digits:match("^0*(.+)") or "0"
end

-- The handshake may have used an older revocation list. The snippet util-client-revocations describes the ids.
local function may_be_revoked(txn, name)
  local id = (R.data:lookup("crl/" .. name) or ""):match("^id:(.+)")
  if not id or not R.is_true(txn.f:ssl_c_used()) then return false end
  if id:find("^proc%.") then return not txn:get_var(id), { status = 503, reason = "reload_pending" } end
  return R.data:lookup(id .. serial_number(txn)) ~= nil
end

-- Whether the handshake's verification counts for a client_certificate step. If not, the second result is the reply
-- for a client that the route's bundle may yet accept.
function R.handshake_counts(txn, sni, step)
  local name = R.data:lookup("ca/" .. sni) and sni or sni:gsub("^[^.]+", "*")
  local current = (R.data:lookup("handshake-ca/" .. name) or ""):match("(%x+)%.pem$") or ""
  -- A connection outlives a change to another loaded bundle.
  local used = txn:get_var("sess.client_ca") or current
  txn:set_var("sess.client_ca", used)
  local is_refused, reply = may_be_revoked(txn, name)
  if is_refused then return false, reply end
  local loaded = txn:get_var("proc.client_ca_" .. used)
  local wanted, revocation_list = step.ca:match("^([^-]*)(.*)")
  if loaded and used == wanted then return true end
  -- Another bundle's handshake has not checked the route's revocation list.
  local is_hosts_bundle = R.data:lookup("ca/" .. name) == wanted
  local members = (is_hosts_bundle or revocation_list == "") and R.data:lookup("ca-members/" .. wanted)
  if R.is_still_trusted(txn, loaded, members) then return true end
  if used ~= current then return false, { status = 421 } end
  return false, is_hosts_bundle and { status = 503, reason = "reload_pending" }
end

core.register_action("check_client_cas", { "http-req" }, function(txn)
  if R.is_still_trusted(txn, txn:get_var("sess.client_cas"), txn:get_var("txn.unchecked_client_cas")) then
    txn:unset_var("txn.unchecked_client_cas")
  end
end)
