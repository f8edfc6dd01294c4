-- Reads the headers in which proxies report the client, by the rules of client-address.yaml.

local R = Routes
local _, ADDRESS_IN_ENTRY = Regex.new((...), true)

local IPV4 = "%f[%w](%d%d?%d?)%.(%d%d?%d?)%.(%d%d?%d?)%.(%d%d?%d?)$"

local function ipv4_groups(...) return ("%02X%02X:%02X%02X"):format(...) end

-- Gives each group four digits, and drops the colon after it. Anything else leaves a character that is no digit.
local function pad_groups(groups)
  if groups == "" then return "" end
  return ((groups .. ":"):gsub("%f[%x](%x%x?%x?%x?):", function(group) return ("0000" .. group):sub(-4) end))
end

-- An address in hexadecimal digits: 8 for IPv4, also in its IPv6-mapped form, or else 32. Nil for any other text.
-- core.parse_addr would look such a text up in the DNS, and block the thread.
function R.address_digits(address)
  local groups = address:gsub("^%d+%.", "::ffff:%0"):gsub(IPV4, ipv4_groups)
  local head, tail = groups:match("^(.-)::(.*)")
  local start, rest = pad_groups(head or groups), pad_groups(tail or "")
  local digits = (start .. ("0"):rep(head and 32 - #start - #rest or 0) .. rest):upper()
  if #digits ~= 32 or digits:find("%X") then return nil end
  return digits:match("^00000000000000000000FFFF(.*)") or digits
end

-- The entry's address, or false.
local function address_in(entry)
  local _, groups = ADDRESS_IN_ENTRY:match(entry)
  local address = groups[2] or ""
  return R.address_digits(address) and address:lower() or false
end

local function no_entry() end

-- Iterates over the entries of all lines of a header from right to left, and gives each one's address, or false.
-- Entries to the left cost nothing until they are read, because a client can send thousands.
function R.forwarded_addresses(txn, name)
  local line, next_entry = txn.f:req_fhdr_cnt(name), no_entry
  return function()
    local reversed = next_entry()
    if not reversed and line > 0 then
      next_entry = (txn.sf:req_fhdr(name, line):reverse() .. ","):gmatch("([^,]*),")
      reversed, line = next_entry(), line - 1
    end
    return reversed and address_in(reversed:reverse())
  end
end

function R.prepare.client_header(context, step)
  local address = R.forwarded_addresses(context.txn, step.name)()
  if address then R.set_var(context.txn, "txn.policy_client", address) end
end
