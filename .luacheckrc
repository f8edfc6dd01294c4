std = "lua54"
-- tools/lint/libraries.ts checks the width.
max_line_length = false
read_globals = { "act", "core", "filter", "Map", "Regex" }
globals = { "Routes", "RouteLists" }
self = false
