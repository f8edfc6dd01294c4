-- Edits the open file with Neovim's own keys, and prints what happened as JSON.
local function wait(what, condition)
  assert(vim.wait(60000, condition, 20), "timed out waiting for " .. what)
end

local function press(keys)
  vim.api.nvim_feedkeys(vim.keycode(keys), "tx", false)
end

local function run()
  local seen = {}
  wait("an error", function() return #vim.diagnostic.get(0) > 0 end)
  local diagnostic = vim.diagnostic.get(0)[1]
  local row, column = diagnostic.lnum, diagnostic.col
  seen.error = { line = row + 1, column = column + 1, message = diagnostic.message }
  seen.marked = vim.api.nvim_buf_get_text(0, row, column, diagnostic.end_lnum, diagnostic.end_col, {})[1]
  wait("colors", function() return #(vim.lsp.semantic_tokens.get_at_pos(0, row, column) or {}) > 0 end)
  seen.color = vim.lsp.semantic_tokens.get_at_pos(0, row, column)[1].type

  -- The completion arrives in Insert mode, which blocks this script. A timer ends that mode once the line has changed.
  local deadline = vim.uv.now() + 30000
  local function leave_insert_mode()
    local is_done = vim.api.nvim_get_current_line():find("toUpper") or vim.uv.now() > deadline
    if is_done then vim.api.nvim_input("<Esc>") else vim.defer_fn(leave_insert_mode, 20) end
  end
  leave_insert_mode()
  vim.api.nvim_win_set_cursor(0, { row + 1, column })
  vim.api.nvim_feedkeys(vim.keycode("cwtoUpp<C-x><C-o>"), "tx!", false)
  seen.completed = vim.trim(vim.api.nvim_get_current_line())
  wait("the error to go", function() return #vim.diagnostic.get(0) == 0 end)

  vim.fn.search("QuoteFormat(")
  press("K")
  wait("the hover window", function() return #vim.api.nvim_list_wins() > 1 end)
  local preview = vim.api.nvim_win_get_buf(vim.b.lsp_floating_preview)
  seen.hover = table.concat(vim.api.nvim_buf_get_lines(preview, 0, -1, true), "\n")

  press("<C-]>")
  seen.definition = { file = vim.fn.expand("%:p"), word = vim.fn.expand("<cword>"), line = vim.fn.getline(".") }
  return seen
end

vim.schedule(function()
  local ok, result = pcall(run)
  io.stdout:write(vim.json.encode(ok and result or { failure = result }))
  vim.cmd("qall!")
end)
