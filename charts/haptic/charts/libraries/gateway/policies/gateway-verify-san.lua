-- Checks the subject alternative names of a backend's certificate. HAProxy itself verifies only the chain and the SNI
-- name. The filter withholds the client's data until the check has passed.

local EXTENSIONS_TAG, SAN_OID = 0xA3, "\x55\x1D\x11"
local NAME_TYPES = { [0x82] = "Hostname", [0x86] = "URI" }

-- Splits DER into its top-level elements.
local function elements(der)
  local list, at = {}, 1
  while at <= #der do
    local tag, length = der:byte(at, at + 1)
    at = at + 2
    if length >= 0x80 then length, at = string.unpack(">I" .. (length - 0x80), der, at) end
    list[#list + 1] = { tag = tag, content = der:sub(at, at + length - 1) }
    at = at + length
  end
  return list
end

local function first(der) return elements(der)[1].content end

-- RFC 5280, sections 4.1 and 4.2.1.6.
local function alternative_names(certificate)
  for _, field in ipairs(elements(first(first(certificate)))) do
    if field.tag == EXTENSIONS_TAG then
      for _, extension in ipairs(elements(first(field.content))) do
        local parts = elements(extension.content)
        if parts[1].content == SAN_OID then return elements(first(parts[#parts].content)) end
      end
    end
  end
  return {}
end

local function wildcard(hostname) return (hostname:gsub("^[^.]+", "*")) end

local function same_name(kind, expected, actual)
  if kind == "URI" then return expected == actual end
  actual = actual:lower()
  return expected == actual or wildcard(expected) == actual or expected == wildcard(actual)
end

-- The argument lists the accepted names as "TYPE:HEX,TYPE:HEX".
core.register_action("gateway_verify_san", { "tcp-res" }, function(txn, accepted)
  -- Without a readable certificate the variable stays unset, and the connection is rejected.
  local ok, names = pcall(alternative_names, txn.f:ssl_s_der())
  if not ok then return txn:Warning("The backend's certificate cannot be read: " .. tostring(names)) end
  for kind, hex in accepted:gmatch("(%a+):(%x+)") do
    local expected = hex:gsub("..", function(byte) return string.char(tonumber(byte, 16)) end)
    for _, name in ipairs(names) do
      if NAME_TYPES[name.tag] == kind and same_name(kind, expected, name.content) then
        txn:set_var("txn.gateway_verified", 1)
      end
    end
  end
end, 1)

local Withhold = { id = "gateway_withhold", flags = 0 }
Withhold.__index = Withhold

function Withhold:new() return setmetatable({}, self) end

function Withhold:start_analyze(_, channel)
  if not channel:is_resp() then filter.register_data_filter(self, channel) end
end

function Withhold:tcp_payload(txn, channel)
  if not txn:get_var("txn.gateway_verified") then return 0 end
  filter.unregister_data_filter(self, channel)
end

core.register_filter("gateway_withhold", Withhold, function(class) return class end)
