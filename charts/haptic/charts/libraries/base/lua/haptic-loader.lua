-- Runs the scripts that its arguments name, in order. They are in the same folder as this file.

local function own_folder()
  if debug then return debug.getinfo(1, "S").source:match("^@(.*/)") end
  -- tune.lua.openlibs has removed the debug library. An error's position has only the end of the path, and only the
  -- first thread loads its scripts from within the folder of haproxy.cfg.
  local _, position = pcall(error, "", 2)
  local parent = core.thread > 1 and os.getenv("HAPROXY_CFGFILES"):match("^[^;]*/") or ""
  return parent .. position:match("([^/]+/)[^/]*$")
end

local folder = own_folder()
for _, name in ipairs({ ... }) do
  dofile(folder .. name)
end
