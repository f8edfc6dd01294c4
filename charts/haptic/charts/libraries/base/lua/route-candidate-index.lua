-- Leaves out the candidates of a list that cannot match a request, and keeps the order of the others.
--
-- A position is the offset of a candidate's id in the text of its list. Each candidate is in one bucket: that of its
-- path's literal start, that of an exact header or query value, or `rest`. A bucket is a list of ascending positions,
-- or just the position if it has only one. Consecutive path expressions in a bucket form branches, and one test can
-- prove that all expressions of a branch miss.

local R = Routes
local BRANCH_SIZES = { 4, 16, 64 }
local MAX_BRANCH_BYTES = 16384
-- With more header names than this, going through those of the request is faster.
local MAX_HEADER_LOOKUPS = 4

-- Equal keys stand for the same bucket.
local function key_of(step)
  if step.step == "if_path" then return step.start ~= "" and "start " .. step.start end
  return (step.step == "if_header" or step.step == "if_query") and not step.is_pattern and step.text
end

-- The condition that the candidate shares with the fewest others.
local function rarest_condition(member, shares)
  local rarest, fewest = nil, math.huge
  for _, step in ipairs(member.conditions) do
    local count = shares[key_of(step)]
    if count and count < fewest then rarest, fewest = step, count end
  end
  return rarest
end

-- Returns the table and the key under which the index has the bucket of a condition.
local function slot_of(index, step)
  if not step then return index, "rest" end
  if step.step == "if_path" then return index.starts, step.start end
  local names, name = index.parameters, step.name
  if step.step == "if_header" then
    names, name = index.headers, name:lower()
    if not names[name] then table.insert(index.header_names, name) end
  end
  names[name] = names[name] or {}
  return names[name], step.value
end

-- A branch stands in for the first condition of its members, and is charged to one namespace.
local function can_share_branch(first, member)
  local path, own = first.conditions[1], member and member.conditions[1]
  local is_same_start = own and own.step == "if_path" and own.start == path.start
  return is_same_start and member.namespace == first.namespace and member.group == first.group
end

-- branches[i] is the largest branch that begins with the i-th member, and its `inner` is the next smaller one.
local function add_branch(branches, members, first, last)
  local patterns, inner = {}, branches[first]
  for i = first, last do patterns[#patterns + 1] = members[i].conditions[1].pattern end
  local union = R.union(patterns)
  if #patterns < BRANCH_SIZES[1] or inner and inner.size == #patterns or #union > MAX_BRANCH_BYTES then return end
  local start, namespace = members[first].conditions[1].start, members[first].namespace
  branches[first] = { union = union, size = #patterns, start = start, namespace = namespace, inner = inner }
end

local function new_bucket(members)
  if #members == 1 then return members[1].position end
  local bucket, branches, first = {}, {}, 1
  for last, member in ipairs(members) do
    bucket[last] = member.position
    if not can_share_branch(member, member) then
      first = last + 1
    elseif not can_share_branch(member, members[last + 1]) then
      for _, size in ipairs(BRANCH_SIZES) do
        for i = first, last, size do add_branch(branches, members, i, math.min(i + size - 1, last)) end
      end
      first = last + 1
    end
  end
  bucket.branches = next(branches) and branches
  return bucket
end

-- A radix tree: lengths[PREFIX] is the length of the shortest start that continues the prefix.
local function add_lengths(lengths, prefix, starts)
  local shortest, longer = math.maxinteger, {}
  for _, start in ipairs(starts) do shortest = math.min(shortest, #start) end
  lengths[prefix] = shortest
  for _, start in ipairs(starts) do
    if #start > shortest then
      local head = start:sub(1, shortest)
      longer[head] = longer[head] or {}
      table.insert(longer[head], start)
    end
  end
  for head, continuations in pairs(longer) do add_lengths(lengths, head, continuations) end
end

-- Each member has position, group, conditions and namespace. The index keeps none of these tables.
function R.build_index(members)
  local index = { starts = {}, lengths = {}, headers = {}, header_names = {}, parameters = {} }
  local shares, slots, starts = {}, {}, {}
  for _, member in ipairs(members) do
    for _, step in ipairs(member.conditions) do
      local key = key_of(step)
      if key then shares[key] = (shares[key] or 0) + 1 end
    end
  end
  for _, member in ipairs(members) do
    local buckets, key = slot_of(index, rarest_condition(member, shares))
    if not buckets[key] then buckets[key], slots[#slots + 1] = {}, { buckets, key } end
    table.insert(buckets[key], member)
  end
  for _, slot in ipairs(slots) do
    local buckets, key = slot[1], slot[2]
    buckets[key] = new_bucket(buckets[key])
  end
  for start in pairs(index.starts) do starts[#starts + 1] = start end
  if starts[1] then add_lengths(index.lengths, "", starts) end
  return index
end

local function add_cursor(cursors, bucket)
  if bucket then cursors[#cursors + 1] = { bucket = type(bucket) == "table" and bucket or { bucket }, at = 1 } end
end

local function add_start_cursors(cursors, index, path)
  local length = index.lengths[""]
  while length and length <= #path do
    local prefix = path:sub(1, length):lower()
    add_cursor(cursors, index.starts[prefix])
    length = index.lengths[prefix]
  end
end

local function merge_buckets(buckets)
  local merged = {}
  for _, bucket in pairs(buckets) do
    for _, position in ipairs(type(bucket) == "table" and bucket or { bucket }) do merged[#merged + 1] = position end
  end
  table.sort(merged)
  return merged
end

local function sent_header_names(index, txn)
  local names, seen = {}, {}
  for name in txn.sf:req_hdr_names():gmatch("[^,]+") do
    if index.headers[name] and not seen[name] then names[#names + 1], seen[name] = name, true end
  end
  return names
end

local function add_header_cursors(cursors, index, query)
  local names, announced = index.header_names, query.announced_headers
  if #names > MAX_HEADER_LOOKUPS and not announced then names = sent_header_names(index, query.txn) end
  for i = 1, #names do
    local name = names[i]
    local buckets = index.headers[name]
    local is_unknown = announced and announced[name]
    add_cursor(cursors, is_unknown and merge_buckets(buckets) or buckets[R.header_value(query.txn, name)])
  end
end

local function open_cursors(index, query)
  local cursors = {}
  add_cursor(cursors, index.rest)
  add_start_cursors(cursors, index, query.path)
  if index.header_names[1] then add_header_cursors(cursors, index, query) end
  if next(index.parameters) then
    for name, value in pairs(R.query_parameters(query)) do
      add_cursor(cursors, index.parameters[name] and index.parameters[name][R.decode_query(value)])
    end
  end
  return cursors
end

local function earliest(cursors)
  local found, least
  for i = 1, #cursors do
    local cursor = cursors[i]
    local position = cursor.bucket[cursor.at]
    if position and (not least or position < least) then found, least = cursor, position end
  end
  return found, least
end

local function seek(cursor, position)
  local bucket, low, high = cursor.bucket, cursor.at, #cursor.bucket + 1
  while low < high do
    local middle = (low + high) // 2
    if bucket[middle] < position then low = middle + 1 else high = middle end
  end
  cursor.at, cursor.skipped = low, nil
end

-- Moves past expressions that are proved to miss, and returns whether there were any. They are charged as if each had
-- run. Other buckets may have candidates among them, so all but the first are charged when the last one is reached.
local function skip_branch(cursor, query)
  local branch, counts, path = cursor.skipped, query.counts, query.path
  if branch then
    R.count_expressions(counts, branch.namespace, branch.size - 1)
    cursor.at, cursor.skipped = cursor.at + 1, nil
    return true
  end
  branch = cursor.bucket.branches and cursor.bucket.branches[cursor.at]
  if not branch or path:sub(1, #branch.start):lower() ~= branch.start then return false end
  while not R.misses_union(counts, branch.namespace, branch.union, branch.size, path) do
    branch = branch.inner
    if not branch then return false end
  end
  R.count_expressions(counts, branch.namespace, 1)
  cursor.at, cursor.skipped = cursor.at + branch.size - 1, branch
  return true
end

-- Calls `visit` with each position that may match. It returns nil to go on, false to stop, or the position at which a
-- later group begins to continue there.
function R.walk_index(index, query, visit)
  local cursors = open_cursors(index, query)
  while true do
    local cursor, position = earliest(cursors)
    if not cursor then return end
    if not skip_branch(cursor, query) then
      cursor.at = cursor.at + 1
      local resume = visit(position)
      if resume == false then return end
      for i = 1, resume and #cursors or 0 do seek(cursors[i], resume) end
    end
  end
end
