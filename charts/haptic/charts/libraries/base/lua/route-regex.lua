-- Runs tenants' regular expressions with a bound on backtracking, which would otherwise block a traffic thread.
-- Every pattern matches from the start of its subject.

local R = Routes

-- Work is PCRE's match limit times the subject's length, because one backtracking step can scan the whole subject.
local FIRST_EXPRESSIONS, FIRST_WORK, LATER_WORK, BUDGETED_WORK = 16, 1 << 22, 1 << 16, 1 << 25
local MAX_FREE_STEPS = 4096
-- A union of at least four expressions gets the free work of four later ones. The tests of unions that prove nothing
-- together get that of one first expression.
local UNION_STEPS, MAX_UNION_SUBJECT, MAX_WASTED_UNIONS = 1024, 256, 16
local budget = R.budget(50, 50)

-- HAProxy reports an exceeded limit as "no match". Testing the negation too tells the two apart.
local MISSES, MATCHES = "^(?!%s\\E)", "^(?:%s\\E)"
-- HAProxy's list of groups ends at the first unset one, so a first round sets all nine to "".
local CAPTURES = "^(?|(?(1)(*F))()()()()()()()()()|(?(1)|(*F))(?:%s\\E)){2}"

-- PCRE's compiled and machine code, which Lua does not see.
local function size_of_regex(_, source) return 2048 + 16 * #source end

local compile = R.memoize(function(source)
  local compiled, regex = Regex.new(source, true)
  return compiled and regex
end, { size = size_of_regex })

local function limited(limit, form, pattern)
  return compile(("(*LIMIT_MATCH=%d)" .. form):format(limit, pattern))
end

local function attempt(limit, pattern, subject)
  local misses = limited(limit, MISSES, pattern)
  if not misses then return nil end
  if misses:exec(subject) then return false end
  local matches = limited(limit, MATCHES, pattern)
  return matches and matches:exec(subject) or nil
end

-- `counts` holds the number of expressions that each namespace has run for this request.
function R.count_expressions(counts, namespace, number) counts[namespace] = (counts[namespace] or 0) + number end

-- Returns true, false, or nil if the result is unknown, and the match limit that was used.
function R.test_regex(counts, namespace, pattern, subject)
  local count = (counts[namespace] or 0) + 1
  counts[namespace] = count
  if count > R.budgets.expressions then return nil end

  -- Few distinct limits keep the number of compiled variants small.
  local size = 256
  while size < #subject do size = size * 4 end
  local free_work = count <= FIRST_EXPRESSIONS and FIRST_WORK or LATER_WORK
  local limit = math.max(16, math.min(MAX_FREE_STEPS, free_work // size))
  local result = attempt(limit, pattern, subject)
  if result ~= nil or budget:balance(namespace) <= 0 then return result, limit end

  limit = math.max(BUDGETED_WORK // size, 4 * size)
  budget:spend(namespace, limit * size / BUDGETED_WORK)
  return attempt(limit, pattern, subject), limit
end

-- Joins patterns for R.misses_union. Each keeps its own flags and the numbers of its groups.
function R.union(patterns)
  return ("(*LIMIT_MATCH=%d)(?J)^(?!(?|(?:%s\\E)))"):format(UNION_STEPS, table.concat(patterns, "\\E)|(?:"))
end

-- Whether one test proves that all `size` patterns of a union miss. The caller then counts them. False means nothing:
-- the union may also be too complex, or exceed the namespace's budget.
function R.misses_union(counts, namespace, union, size, subject)
  local wasted = "wasted " .. namespace
  local is_affordable = (counts[namespace] or 0) + size <= R.budgets.expressions
  if not is_affordable or #subject > MAX_UNION_SUBJECT or counts[wasted] == MAX_WASTED_UNIONS then return false end
  local regex = compile(union)
  if regex and regex:exec(subject) then return true end
  R.count_expressions(counts, wasted, 1)
  return false
end

-- Makes a pattern match anywhere in its subject.
function R.anywhere(pattern)
  if pattern:sub(1, 1) == "^" and not pattern:find("|", 1, true) then return pattern end
  return "(?s:.*?)(?:" .. pattern .. "\\E)"
end

function R.whole(pattern) return "(?:" .. pattern .. "\\E)\\z" end

-- For a route's own steps. An unknown result fails the request.
function R.matches(context, pattern, subject)
  local result, limit = R.test_regex(context.counts, R.namespace(context.txn), pattern, subject)
  if result == nil then R.fail("expression_budget", 503) end
  return result, limit
end

-- Returns the matched text and the groups 1 to 9 as a list, or nil.
function R.captures(context, pattern, subject)
  local matched, limit = R.matches(context, pattern, subject)
  if not matched then return nil end
  local captured, groups = (limited(2 * limit, CAPTURES, pattern) or R.fail("invalid_expression")):match(subject)
  return captured and groups or R.fail("expression_budget", 503)
end
