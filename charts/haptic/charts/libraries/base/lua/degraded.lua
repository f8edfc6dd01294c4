-- Counts degraded requests in a variable, as words FEATURE/MODE/COUNT/TIME. src/agent/observe/degraded.ts reads it.

local counts, words = {}, {}

core.register_action("count_degraded", { "http-after-res" }, function(txn, feature, mode)
  local key = feature .. "/" .. mode
  counts[key] = (counts[key] or 0) + 1
  words[key] = ("%s/%d/%d"):format(key, counts[key], core.now().sec)
  local all = {}
  for _, word in pairs(words) do all[#all + 1] = word end
  txn:set_var("proc.haptic.degraded", table.concat(all, " "))
end, 2)
