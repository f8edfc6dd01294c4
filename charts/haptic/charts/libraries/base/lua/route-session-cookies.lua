-- Writes the cookies of sign-in and auth services after all filters, and keeps shared caches from storing them.

local R = Routes
-- A CDN that reads one of these ignores Cache-Control (RFC 9213).
local CDN_HEADERS = "*-cache-control surrogate-control edge-control x-accel-expires"
local SHARED_DIRECTIVES = "public private s-maxage"
-- For HAProxy's own headers, and its overhead for each.
local OTHER_HEADER_BYTES = 512

-- The directive is "private", or the stricter "no-store".
function R.restrict_caching(txn, directive)
  if txn:get_var("txn.session_caching") ~= "no-store" then R.set_var(txn, "txn.session_caching", directive) end
end

function R.add_session_cookie(txn, cookie)
  R.append_line(txn, "txn.session_cookies", cookie)
  R.restrict_caching(txn, "private")
end

-- A large response leaves only the buffer's reserve for the cookies. A request with side effects must not fail after
-- the pod has handled it.
function R.require_cookie_room(txn)
  local cookies = txn:get_var("txn.session_cookies")
  local may_overflow = cookies and #cookies + OTHER_HEADER_BYTES > R.buffer_reserve
  if may_overflow and not R.has_word("GET HEAD OPTIONS", txn.sf:method()) then R.fail("response_headers_too_large") end
end

local function private_directives(txn)
  local directives = { "private" }
  for i = 1, txn.f:res_hdr_cnt("cache-control") do
    local directive = txn.sf:res_hdr("cache-control", i)
    if not R.has_word(SHARED_DIRECTIVES, directive:lower():match("^[^=%s]*")) then
      directives[#directives + 1] = directive
    end
  end
  return table.concat(directives, ", ")
end

core.register_action("route_session_cookies", { "http-after-res" }, function(txn)
  local cookies = txn:get_var("txn.session_cookies") or ""
  for name in txn.sf:res_hdr_names():gmatch("[^,]+") do
    if R.matches_header(CDN_HEADERS, name) then txn.http:res_del_header(name) end
  end
  local directives = txn:get_var("txn.session_caching") == "no-store" and "no-store" or private_directives(txn)
  local fits = R.response_edits.set(txn, "cache-control", directives)
  for cookie in cookies:gmatch("[^\n]+") do fits = fits and R.add_response_header(txn, "set-cookie", cookie) end
  if fits then return end
  txn:set_var("txn.reason", "response_headers_too_large")
  return act.ERROR
end)
