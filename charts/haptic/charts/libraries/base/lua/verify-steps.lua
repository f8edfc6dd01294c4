-- Fails HAProxy's configuration check if a step of the catalog has no handler.

local R = Routes
local problems = {}
for name in pairs(R.catalog) do problems[#problems + 1] = R.find_step_problem(name) end
table.sort(problems)
if problems[1] then error(table.concat(problems, " "), 0) end
