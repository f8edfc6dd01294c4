-- Streams an error page in place of a short body, in the backends of route/error-hop.yaml. That body stays in
-- the buffer until the page has ended, because HAProxy calls a filter only while there is data.

local R = Routes
local PIECE_BYTES, PIECES_AHEAD = 4096, 64
local MAX_POLL_MILLISECONDS, NEVER = 100, 1 << 30

-- Actions and filters share no private data. The transaction's keeps an entry alive.
local pages, last_id = setmetatable({}, { __mode = "v" }), 0

-- The page starts with the text. The rest is a subrequest's Body, or nil.
function R.stream_page(txn, text, rest)
  local page = { text = text, rest = rest }
  last_id = last_id + 1
  local id = last_id
  pages[id] = page
  txn:set_priv(page)
  R.set_var(txn, "txn.error_page", id)
end

local Page = { id = "error page", flags = filter.FLT_CFG_FL_HTX }
Page.__index = Page

function Page.new() return setmetatable({ position = 1, delay = 1 }, Page) end

function Page:http_headers(txn, message)
  local page = message:is_resp() and pages[txn:get_var("txn.error_page") or 0]
  if not page then return end
  self.text, self.rest = page.text, page.rest
  local length = not page.rest and #page.text or page.rest.length
  if message.set_body_len then
    message:set_body_len(length or "chunked")
  else
    -- Early releases of HAProxy 3.0 end a response of unknown length by closing the connection.
    message:del_header("content-length")
    if length then message:add_header("content-length", tostring(length)) end
  end
  filter.register_data_filter(self, message.channel)
end

-- Returns a list that a task fills with the body's next pieces, because a filter must not wait. "" marks the end.
local function read_ahead(body)
  local pieces = {}
  core.register_task(function()
    repeat
      local succeeded, piece = pcall(body.read, body)
      -- A page that breaks off ends there. HAProxy closes the connection if it had announced a greater length.
      table.insert(pieces, succeeded and piece or "")
    until pieces[#pieces] == "" or #pieces == PIECES_AHEAD
  end)
  return pieces
end

-- Returns false while the Service has sent nothing new.
function Page:refill()
  if not self.pieces or self.taken == PIECES_AHEAD then self.pieces, self.taken = read_ahead(self.rest), 0 end
  local piece = self.pieces[self.taken + 1]
  if not piece then return false end
  self.taken, self.text, self.position = self.taken + 1, self.text:sub(self.position) .. piece, 1
  if piece == "" then self:close() end
  return true
end

-- Returns whether the page has ended. HAProxy marks the end only along with data, so one byte is held back for it.
function Page:send(message)
  while true do
    local last = math.min(#self.text - (self.rest and 1 or 0), self.position + PIECE_BYTES - 1)
    if self.position <= last then
      local sent = message:send(self.text:sub(self.position, last))
      if sent <= 0 then return false end
      self.position, self.delay = self.position + sent, 1
    elseif not self.rest then
      return true
    elseif not self:refill() then
      return false
    end
  end
end

function Page:http_payload(_, message)
  if not self:send(message) then
    filter.wake_time(self.delay)
    self.delay = math.min(self.delay * 2, MAX_POLL_MILLISECONDS)
    return 0
  end
  filter.wake_time(NEVER)
  message:remove()
end

function Page:close()
  if self.rest then self.rest:close() end
  self.rest = nil
end

function Page:end_analyze(_, channel)
  if channel:is_resp() then self:close() end
end

core.register_filter("error_page", Page, function(page) return page end)
