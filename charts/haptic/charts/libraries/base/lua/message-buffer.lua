-- The state of the buffer with the request, or in response rules with the response. See route/message-buffer.yaml.

local R = Routes
local ended_fetch = (...):gsub("%.", "_")

function R.has_message_ended(txn) return txn.sf[ended_fetch](txn.sf) == "1" end

function R.free_bytes(txn) return txn.f:internal_htx_free() end

function R.total_bytes(txn) return txn.f:internal_htx_size() end
