-- Runs a route's steps (txn.policy) and a snippet's own (txn.filters). txn.route_state lists the phases that remain:
--   p  prepare: removes the client's identity headers, and sets variables for native rules
--   a  access: the steps up to the last guard
--   f  filters: the remaining steps
--   u  the steps in txn.filters
-- A phase removes its letter when it succeeds. A request reaches a backend only once the variable is gone, so a Lua
-- error fails the request. A rejection replaces the letters with its status.
--
-- A handler gets the context and its step. It ends the request by returning a reply: a table with status, and
-- optionally body, reason, detail, no_store and a list of headers.

local R = Routes
local MAX_DETAIL_BYTES = 256

function R.run(handlers, context, chain, first, last)
  local outer = context.running
  context.running = chain
  for i = first or 1, last or #chain do
    local step = chain[i]
    -- route-codec.lua has made sure that a step without a handler has nothing to do in this phase.
    local handler = handlers[step.step] or step.is_pending and not step.is_check and R.reload_pending
    local reply = handler and handler(context, step)
    if reply then
      reply.reason = reply.reason or step.step
      return reply
    end
  end
  context.running = outer
end

-- Returns the reply of the function or of R.fail. Other errors pass on to HAProxy, which logs them.
function R.catch(run, ...)
  local succeeded, result = pcall(run, ...)
  if not succeeded and type(result) ~= "table" then error(result, 0) end
  return result
end

-- Native rules send the reply. txn:done would crash HAProxy when an http-after-response rule runs Lua too.
local function send(txn, reply)
  local status, body = reply.status, reply.body
  txn:set_var("txn.reason", reply.reason)
  if reply.detail then txn:set_var("txn.detail", reply.detail:sub(1, MAX_DETAIL_BYTES)) end
  txn:unset_var("txn.route_response")
  if txn:get_var("txn.grpc") then
    -- A gRPC client accepts no page, and no success without a message.
    status, body = status < 300 and 500 or status, nil
  end
  for _, header in ipairs(reply.headers or {}) do
    if header[1] == "set-cookie" then
      R.add_session_cookie(txn, header[2])
    else
      R.on_response(txn, header[1] == "content-type" and "set" or "add", header[1], header[2])
    end
  end
  if reply.no_store then R.restrict_caching(txn, "no-store") end
  if body and not R.fits_buffer(body) then
    txn:set_priv(body)
    body = ""
  end
  if body then R.set_var(txn, "txn.reply_body", body) end
  txn:set_var("txn.route_state", tostring(status))
end

-- Sends a reply that has a body, which may be any bytes, or a status without a rule. A body that is too large for
-- the variable is in the transaction's private data.
core.register_service("route_reply", "http", function(applet)
  local body = applet:get_var("txn.reply_body")
  body = body == "" and applet:get_priv() or body or ""
  applet:set_status(tonumber(applet:get_var("txn.route_state"):match("^%d+")))
  applet:add_header("content-length", tostring(#body))
  if body ~= "" then applet:add_header("content-type", "text/plain") end
  applet:start_response()
  applet:send(body)
end)

local function new_context(txn)
  return { txn = txn, counts = {}, chain = R.decode_chain(txn:get_var("txn.policy") or "") }
end

-- Runs in the first phase, because a value from a user's map may lack the prepare phase.
local function remove_identity_once(txn, chain)
  if txn:get_var("txn.identity_removed") then return end
  if R.remove_identity(txn, { chain, table.unpack(R.other_chains(txn)) }) then
    R.set_var(txn, "txn.identity_removed", 1)
  end
end

local function run_snippet_steps(context)
  local chain = R.decode_chain(context.txn:get_var("txn.filters") or "")
  if not chain[1] then return nil end
  -- The route's own identity headers are verified by now.
  R.remove_identity(context.txn, { chain }, context.chain.identity)
  return R.run(R.request, context, chain)
end

local function register(name, letters, run)
  local function run_with_page(txn)
    local context = new_context(txn)
    if context.chain.identity ~= "" or name == "route_prepare" then remove_identity_once(txn, context.chain) end
    local reply = run(context, context.chain)
    return reply and (R.error_page(context, reply) or reply)
  end
  core.register_action(name, { "http-req", "tcp-req" }, function(txn)
    local reply = R.catch(run_with_page, txn)
    if reply then return send(txn, reply) end
    local remaining = (txn:get_var("txn.route_state") or ""):gsub(letters, "")
    if remaining == "" then txn:unset_var("txn.route_state") else txn:set_var("txn.route_state", remaining) end
  end)
end

register("route_prepare", "^p", function(context, chain)
  return R.run_other_guards(R.prepare, context) or R.run(R.prepare, context, chain)
end)

register("route_access", "^a", function(context, chain)
  return R.run_other_guards(R.request, context) or R.run(R.request, context, chain, 1, chain.last_guard)
end)

register("route_filters", "^f?u?", function(context, chain)
  local is_pending = (context.txn:get_var("txn.route_state") or ""):find("^f")
  return is_pending and R.run(R.request, context, chain, chain.last_guard + 1) or run_snippet_steps(context)
end)

-- Native rules replace the response if there is a reply, or if txn.route_response is still set.
core.register_action("route_response", { "http-res" }, function(txn)
  local reply = R.catch(function()
    local context = new_context(txn)
    return R.run(R.response, context, context.chain)
      or R.run(R.response, context, R.decode_chain(txn:get_var("txn.filters") or ""))
  end)
  if not reply then return txn:unset_var("txn.route_response") end
  send(txn, reply)
  txn:set_var("txn.route_response", 1)
end)
