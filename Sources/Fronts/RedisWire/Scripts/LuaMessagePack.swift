/// Redis's library `cmsgpack`, in Lua, where the bounds on steps and memory cover it. Only a script that names it compiles it.
enum LuaMessagePack {
  static let source = [packing, unpacking].joined(separator: "\n")

  private static let packing = """
    local char, byte, floor, frexp, ldexp, huge = string.char, string.byte, math.floor, math.frexp, math.ldexp, math.huge
    local function bytes(number, count)
      local all = {}
      for place = count, 1, -1 do all[place], number = number % 256, floor(number / 256) end
      return char(unpack(all))
    end
    local function float(number)
      if number ~= number then return "\\203\\255\\248\\0\\0\\0\\0\\0\\0" end
      local sign, size = number < 0 and 1 or 0, math.abs(number)
      if size == huge then return "\\202" .. bytes(sign * 2^31 + 255 * 2^23, 4) end
      local fraction, exponent = frexp(size)
      if exponent > -126 and exponent <= 128 and fraction * 2^24 % 1 == 0 then
        return "\\202" .. bytes(sign * 2^31 + (exponent + 126) * 2^23 + (fraction * 2 - 1) * 2^23, 4)
      end
      local digits = exponent > -1022 and (fraction * 2 - 1) * 2^52 or ldexp(size, 1074)
      return "\\203" .. bytes(sign * 2^15 + math.max(exponent + 1022, 0) * 16 + floor(digits / 2^48), 2) .. bytes(digits, 6)
    end
    local function integer(number)
      if number >= -32 and number < 128 then return bytes(number, 1) end
      for place, count in ipairs({1, 2, 4, 8}) do
        if number >= 0 and number < 256^count then return char(203 + place) .. bytes(number, count) end
        if number < 0 and number >= -256^count / 2 then return char(207 + place) .. bytes(number, count) end
      end
    end
    local function header(count, short, long)
      if count < 16 then return char(short + count) end
      return count < 65536 and char(long) .. bytes(count, 2) or char(long + 1) .. bytes(count, 4)
    end
    local function put(value, parts, depth)
      local kind, part = type(value), "\\192"
      if kind == "boolean" then
        part = value and "\\195" or "\\194"
      elseif kind == "number" then
        part = value % 1 == 0 and value >= -2^63 and value < 2^63 and integer(value) or float(value)
      elseif kind == "string" then
        part = (#value < 32 and char(160 + #value) or #value < 256 and char(217, #value) or header(#value, 0, 218)) .. value
      elseif kind == "table" and depth < 16 then
        local count, last = 0, 0
        for key in next, value do
          count, last = count + 1, math.max(last, type(key) == "number" and key > 0 and key % 1 == 0 and key or huge)
        end
        parts[#parts + 1] = last == count and header(count, 144, 220) or header(count, 128, 222)
        if last == count then
          for place = 1, count do put(value[place], parts, depth + 1) end
        else
          for key, item in next, value do put(key, parts, depth + 1) put(item, parts, depth + 1) end
        end
        return
      end
      parts[#parts + 1] = part
    end
    local function pack(...)
      if select("#", ...) == 0 then error("MessagePack pack needs input.", 2) end
      local parts, values = {}, {...}
      for place = 1, select("#", ...) do put(values[place], parts, 0) end
      return table.concat(parts)
    end
    """

  private static let unpacking = """
    local text, position
    local function take(count)
      if position + count > #text then error("Missing bytes in input.", 0) end
      position = position + count
      return text:sub(position - count + 1, position)
    end
    local function whole(count, signed)
      local number, digits = 0, take(count)
      for place = 1, count do
        local digit = byte(digits, place)
        number = number * 256 + (signed and place == 1 and digit > 127 and digit - 256 or digit)
      end
      return number
    end
    local function real(count, width, bias)
      local top, scale = whole(2), 2^(15 - width)
      local exponent, digits = floor(top / scale) % 2^width, top % scale + whole(count - 2) / 256^(count - 2)
      local size = ldexp(digits / scale + math.min(exponent, 1), math.max(exponent, 1) - bias)
      if exponent == 2^width - 1 then size = digits == 0 and huge or 0 / 0 end
      return top >= 2^15 and -size or size
    end
    local function get()
      local mark, all = whole(1), {}
      if mark < 128 or mark >= 224 then return mark < 128 and mark or mark - 256
      elseif mark < 144 or mark >= 222 then
        for _ = 1, mark < 144 and mark - 128 or whole(2^(mark - 221)) do local key = get() all[key] = get() end
      elseif mark < 160 or mark >= 220 then
        for place = 1, mark < 160 and mark - 144 or whole(2^(mark - 219)) do all[place] = get() end
      elseif mark < 192 then return take(mark - 160)
      elseif mark >= 217 then return take(whole(2^(mark - 217)))
      elseif mark == 192 then return nil
      elseif mark == 194 or mark == 195 then return mark == 195
      elseif mark == 202 then return real(4, 8, 127)
      elseif mark == 203 then return real(8, 11, 1023)
      elseif mark >= 204 and mark <= 211 then return whole(2^((mark - 204) % 4), mark >= 208)
      else error("Bad data format in input.", 0) end
      return all
    end
    local function some(given, limit, offset)
      text, position = given, offset or 0
      if position < 0 or limit < 0 or position > #text then error("Invalid offset or limit.", 3) end
      local values, count = {}, 0
      while position < #text and count < limit do count = count + 1 values[count] = get() end
      return position == #text and -1 or position, unpack(values, 1, count)
    end
    return {
      pack = pack, unpack = function(given) return select(2, some(given, huge)) end, unpack_limit = some,
      unpack_one = function(given, offset) return some(given, 1, offset) end,
    }
    """
}
