import CLua
import Testing

@Suite("Lua's table of strings")
final class LuaStringTests {
  private let state = apus_lua_open(
    apus_lua_limits(bytes: 64 << 20, ending_bytes: .max, steps: 1 << 40, milliseconds: 1 << 40), nil)

  deinit { apus_lua_close(state) }

  /// Lua's header lies before the bytes, and ends with the hash and the length.
  private func hash(of bytes: [CChar]) throws -> UInt32 {
    lua_pushlstring(state, bytes, bytes.count)
    defer { lua_settop(state, 0) }
    let start = UnsafeRawPointer(try #require(lua_tolstring(state, -1, nil)))
    try #require(start.load(fromByteOffset: -8, as: Int.self) == bytes.count)
    return start.load(fromByteOffset: -12, as: UInt32.self)
  }

  @Test("Each byte of a string counts for its hash", arguments: [31, 32, 256, 257, 400, 2_003])
  func hashesEveryByte(length: Int) throws {
    let plain = [CChar](repeating: 45, count: length)
    let common = try hash(of: plain)
    let skipped = try plain.indices.filter { place in
      var other = plain
      other[place] = 49
      return try hash(of: other) == common
    }
    #expect(skipped.count == 0)
  }

  @Test("A string that is made again stays one value, whichever step the collector has reached")
  func keepsEachStringOnce() {
    let script = """
      local function record(n) return string.rep('-', 300) .. n end
      local found = 0
      for steps = 1, 40 do
        collectgarbage()
        collectgarbage('stop')
        for n = 1, 500 do record(n) end
        for _ = 1, steps do collectgarbage('step', 0) end
        collectgarbage('stop')
        local kept = {}
        for n = 1, 500 do kept[n] = record(n) end
        collectgarbage()
        for n = 1, 500 do if kept[n] == record(n) then found = found + 1 end end
      end
      return found
      """
    #expect(luaL_loadstring(state, script) == 0)
    #expect(lua_pcall(state, 0, 1, 0) == 0)
    #expect(lua_tointeger(state, -1) == 40 * 500)
  }
}
