/// The Lua code around a script: it takes away what reaches beyond the interpreter, and provides `redis`.
/// That happens once for a saved state. It returns the function that runs the script.
enum LuaPrelude {
  static let source = Bytes(text: [start, guards, library, run].joined(separator: "\n"))

  private static let start = """
    local script, command, raising, digest, host = ...
    local keys, arguments, name, seed
    local open_cjson, openers = debug.cjson, {cmsgpack = debug.cmsgpack, struct = debug.struct}
    local getinfo, error, type, next, select, rawget, tostring, xpcall, pcall =
      debug.getinfo, error, type, next, select, rawget, tostring, xpcall, pcall
    local spend, rawset, setmetatable = debug.spend, rawset, setmetatable
    local function refusing(library, name)
      return setmetatable(library, {__index = function(_, key) error(name .. "." .. tostring(key) .. " is not supported", 2) end})
    end
    local bytes_max = \(RedisLimits.scriptBytesMax)
    debug, dofile, loadfile, load, print, newproxy, string.dump, string.gfind = nil
    """

  /// Functions in C that neither the step hook nor the allocator bounds, or that overflow on some arguments.
  private static let guards = """
    local loadstring, unpack, tohex, collectgarbage, byte = loadstring, unpack, bit.tohex, collectgarbage, string.byte
    -- Work whose worst case is too long for an event loop uses up the steps that a script has there.
    local function risk(steps) spend(steps < \(LuaState.briefStepsMax) and steps or \(LuaState.briefStepsMax)) end
    function _G.loadstring(text, chunk)
      if type(text) == "string" and byte(text) == 27 then return nil, "compiled code is not accepted" end
      if type(text) == "string" then risk(#text * #text / 256) end
      return loadstring(text, chunk or "user_chunk")
    end
    function _G.unpack(list, first, last)
      if not first and not last then return unpack(list) end
      first, last = (first or 1) + 0, (last or #list) + 0
      if last < first then return end
      if not (last - first < 8000 and first > -2^31 and last < 2^31) then error("too many results to unpack", 2) end
      return unpack(list, first, last)
    end
    function bit.tohex(number, digits)
      digits = (digits or 8) + 0
      return tohex(number, digits < -8 and -8 or digits <= 8 and digits or 8)
    end
    local rep, insert, remove, sort, tonumber = string.rep, table.insert, table.remove, table.sort, tonumber
    local function move(list, place)
      place = tonumber(place)
      if type(list) == "table" and place then spend(place > -2^31 and place < 2^31 and #list - place or 2^40) end
    end
    function string.rep(text, count)
      return text == "" and "" or rep(text, count)
    end
    function table.insert(list, ...)
      if select("#", ...) > 1 then move(list, ...) end
      return insert(list, ...)
    end
    function table.remove(list, place)
      move(list, place)
      return remove(list, place)
    end
    function table.sort(list, order)
      if type(list) == "table" and #list > 1 then
        local bytes = 0
        for place = 1, #list do
          local item = rawget(list, place)
          if type(item) == "string" then bytes = bytes + #item end
        end
        spend(#list * 4)
        risk((#list + bytes / 8) * #list / 32)
      end
      return sort(list, order)
    end
    -- Lua calls the handler of an error with its hooks off.
    local function handled(handler, ok, ...)
      if ok then return true, ... end
      return false, (select(2, pcall(handler, (...))))
    end
    function _G.xpcall(work, handler) return handled(handler, pcall(work)) end
    local function weight(value)
      if type(value) == "string" then return #value + 8 elseif type(value) ~= "table" then return 24 end
      local sum = 8
      for key, item in next, value do
        sum = sum + weight(key) + weight(item)
        if sum > bytes_max then break end
      end
      return sum
    end
    local gsub, min = string.gsub, math.min
    function openers.cjson()
      local plain = open_cjson()
      local encode, decode = plain.encode, plain.decode
      return refusing({
        null = plain.null,
        encode = function(value)
          if weight(value) > bytes_max / 4 then error("the value is too large for cjson.encode", 2) end
          return encode(value)
        end,
        decode = function(text)
          local need = type(text) == "string" and #text * 32 or 0
          spend(need / 32)
          risk(need / 8)
          -- That is the most. Beside its strings, a long text takes memory for each value that begins in it.
          if need > bytes_max / 4 then need = min(need, #text * 2 + 96 * select(2, gsub(text, "[,:[{]", ""))) end
          if need + collectgarbage("count") * 1024 > bytes_max then collectgarbage() end
          if need + collectgarbage("count") * 1024 > bytes_max then error("the text is too long for cjson.decode", 2) end
          return decode(text)
        end,
      }, "cjson")
    end
    local floor = math.floor
    function math.randomseed(number) seed = (floor(number) < 0 and -floor(-number) or floor(number)) % 2^32 * 2^16 + 0x330e end
    function math.random(low, high)
      -- As lrand48. A product of two halves fits a double.
      local upper, lower = floor(seed / 2^24), seed % 2^24
      seed = (0xece66d * lower + 11 + (0xece66d * upper + 0x5de * lower) % 2^24 * 2^24) % 2^48
      local share = floor(seed / 2^17) % 2147483647 / 2147483647
      if not low then return share elseif not high then low, high = 1, low end
      low, high = floor(low), floor(high)
      if low > high then error("bad argument to 'random' (interval is empty)", 2) end
      return floor(share * (high - low + 1)) + low
    end
    """

  private static let library = """
    local version = 2
    local function protected(...) return command(version, ...) end
    local function failure(text)
      if type(text) ~= "string" then return {err = "ERR wrong number or type of arguments"} end
      text = text:gsub("^%-", "", 1)
      return {err = text:find(" ", 1, true) and text or "ERR " .. text}
    end
    redis = {
      REDIS_VERSION = "\(ServerCommands.redisVersion)", REDIS_VERSION_NUM = 0x07000f,
      LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
      error_reply = failure,
      log = function() end,
      REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
      set_repl = function(mode) if mode ~= 3 then error("redis.set_repl is not supported, but for REPL_ALL", 2) end end,
      acl_check_cmd = function() error("redis.acl_check_cmd is not supported", 2) end,
      replicate_commands = function() return true end,
      pcall = protected, call = raising(protected),
      status_reply = function(text) return type(text) == "string" and {ok = text} or failure() end,
      sha1hex = function(...)
        if select("#", ...) ~= 1 then error(failure("ERR wrong number of arguments")) end
        return digest(...)
      end,
      setresp = function(wanted)
        if wanted ~= 2 and wanted ~= 3 then error(failure("ERR RESP version must be 2 or 3.")) end
        version = wanted
      end,
    }
    local function unwrapped(ok, ...)
      local problem = ...
      if not ok and type(problem) == "table" and type(rawget(problem, "err")) == "string" then return false, problem.err end
      return ok, ...
    end
    function _G.pcall(...) return unwrapped(pcall(...)) end
    """

  private static let run = """
    local chunk = host and "@user_function" or "@user_script"
    if host then
      local library = script
      script = function() return host(library, name, keys, arguments, spend) end
    end
    -- KEYS and ARGV lie behind the globals, so that an assignment reaches __newindex.
    local inputs = setmetatable({}, {
      __index = function(_, key)
        if openers[key] then return rawset(_G, key, openers[key]())[key] end
        error("Script attempted to access nonexistent global variable '" .. tostring(key) .. "'", 2)
      end,
    })
    setmetatable(_G, {
      __metatable = false,
      __index = inputs,
      __newindex = function() error("Attempt to modify a readonly table", 2) end,
    })
    -- No code of the script may run in this handler.
    local function describe(problem)
      local text = type(problem) == "table" and rawget(problem, "err")
      if type(text) ~= "string" then
        text = "ERR " .. ((type(problem) == "string" or type(problem) == "number") and problem or "unknown error")
      end
      if not name then return {err = text} end
      for level = 2, 20 do
        local frame = getinfo(level, "Sl")
        if frame and frame.source == chunk then
          return {err = text .. " script: " .. name .. ", on " .. chunk .. ":" .. frame.currentline .. "."}
        end
      end
      return {err = text .. " script: " .. name}
    end
    return function(...)
      keys, arguments, name, seed = ...
      math.randomseed(seed)
      if not host then inputs.KEYS, inputs.ARGV = keys, arguments end
      local ok, result = xpcall(script, describe)
      if ok or type(result) == "table" then return result end
      error(result)
    end
    """
}
