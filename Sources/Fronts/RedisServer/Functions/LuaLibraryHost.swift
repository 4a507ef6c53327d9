/// The Lua code that runs a library, so that it registers its functions, and then calls one of them.
/// Without a name it returns a list of each function's name, description and flags.
enum LuaLibraryHost {
  static let source = Bytes(
    text: """
      local library, wanted, keys, arguments, spend = ...
      local flags = {"\(Script.flags.joined(separator: "\", \""))"}
      local kinds = {function_name = "string", description = "string", callback = "function", flags = "table"}
      local callbacks, list, is_loading = {}, {}, true
      local function need(condition, text)
        if not condition then error({err = "ERR " .. text:gsub("@", "redis.register_function")}) end
      end
      local function register(...)
        need(is_loading, "@ can only be called on FUNCTION LOAD command")
        local given, callback = ...
        if select("#", ...) == 2 then
          need(type(given) == "string", "first argument to @ must be a string")
          need(type(callback) == "function", "second argument to @ must be a function")
          given = {function_name = given, callback = callback}
        else
          need(select("#", ...) == 1, "wrong number of arguments to @")
          need(type(given) == "table", "calling @ with a single argument is only applicable to Lua table (representing named arguments).")
          for key, value in next, given do
            need(kinds[key], "unknown argument given to @")
            need(key ~= "flags" or type(value) == "table", "flags argument to @ must be a table representing function flags")
            need(type(value) == kinds[key], key .. " argument given to @ must be a " .. kinds[key])
          end
        end
        local name = given.function_name
        need(name, "@ must get a function name argument")
        need(given.callback, "@ must get a callback argument")
        need(name:find("^[%w_]+$"), "\(Library.nameRule)")
        need(not callbacks[name], "Function already exists in the library")
        callbacks[name] = given.callback
        if wanted then return end
        local chosen, ordered = {}, {}
        for _, flag in ipairs(given.flags or {}) do chosen[tostring(flag):lower()] = true end
        for _, flag in ipairs(flags) do
          ordered[#ordered + 1] = chosen[flag] and {ok = flag}
          chosen[flag] = nil
        end
        need(not next(chosen), "unknown flag given")
        list[#list + 1] = {name, given.description or false, ordered}
      end
      local function view(visible)
        local rules = {__metatable = false, __newindex = function() error("Attempt to modify a readonly table", 2) end}
        function rules.__index(_, key)
          return visible[key] or error("Script attempted to access nonexistent global variable '" .. tostring(key) .. "'", 2)
        end
        return setmetatable({}, rules), rules
      end
      local early = {register_function = register, log = redis.log}
      for key, value in next, redis do if key:find("^LOG_") or key:find("^REDIS_") then early[key] = value end end
      local globals, rules = view({redis = (view(early))})
      if not wanted then spend(\(RedisLimits.scriptStepsMax - RedisLimits.libraryStepsMax)) end
      setfenv(library, globals)()
      if not wanted then return list end
      is_loading = false
      rules.__index = _G
      return (callbacks[wanted](keys, arguments))
      """)
}
