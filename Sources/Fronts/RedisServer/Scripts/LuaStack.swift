import CLua

/// Converts between replies and Lua's values, by Redis's rules. It calls no metamethod, so no code of a script runs.
struct LuaStack {
  private let state: OpaquePointer?

  private static var depthMax: Int { 128 }

  init(_ state: OpaquePointer?) { self.state = state }

  func bytes(at index: Int32) -> Bytes {
    var count = 0
    guard let start = lua_tolstring(state, index, &count) else { return [] }
    return Bytes(UnsafeRawBufferPointer(start: start, count: count))
  }

  var stringBytes: Int {
    (0..<lua_gettop(state)).reduce(0) { $0 + (lua_type(state, $1 + 1) == LUA_TSTRING ? lua_objlen(state, $1 + 1) : 0) }
  }

  func arguments(from first: Int32) throws -> [Bytes] {
    guard lua_gettop(state) >= first else {
      throw CommandError("Please specify at least one argument for this redis lib call")
    }
    var room = RedisLimits.requestBytesMax
    return try (first...lua_gettop(state)).map { index in
      if lua_type(state, index) == LUA_TNUMBER { return Numbers.text(lua_tonumber(state, index)) }
      guard lua_type(state, index) == LUA_TSTRING else {
        throw CommandError("Lua redis lib command arguments must be strings or integers")
      }
      room -= lua_objlen(state, index)
      guard room >= 0 else { throw CommandError("a command may have \(RedisLimits.requestBytesMax) bytes") }
      return bytes(at: index)
    }
  }

  // MARK: To Lua

  func push(_ reply: Reply, isRESP3: Bool) {
    lua_checkstack(state, 4)
    switch reply {
    case .ok: push(.status("OK"), isRESP3: isRESP3)
    case .null, .nullArray: if isRESP3 { lua_pushnil(state) } else { lua_pushboolean(state, 0) }
    case .status(let text): wrap(in: "ok") { push(Bytes(text: text)) }
    case .error(let text): wrap(in: "err") { push(Bytes(text: text)) }
    case .integer(let number): lua_pushnumber(state, Double(number))
    case .double(let number):
      if isRESP3 { wrap(in: "double") { lua_pushnumber(state, number) } } else { push(Numbers.text(number)) }
    case .coordinate(let number):
      push(isRESP3 ? .double(number) : .bulk(Numbers.coordinateText(number)), isRESP3: isRESP3)
    case .bulk(let bytes): push(bytes)
    case .aggregate(let shape, let items): push(items, as: shape, isRESP3: isRESP3)
    }
  }

  private func push(_ items: [Reply], as shape: Reply.Shape, isRESP3: Bool) {
    if shape == (isRESP3 ? .pairs : .keyed) {
      let pairs = stride(from: 0, to: items.count, by: 2).map { Reply.array([items[$0], items[$0 + 1]]) }
      return push(pairs, as: .array, isRESP3: isRESP3)
    }
    guard isRESP3, shape == .map || shape == .keyed || shape == .set else {
      lua_createtable(state, Int32(items.count), 0)
      for (place, item) in items.enumerated() {
        push(item, isRESP3: isRESP3)
        lua_rawseti(state, -2, Int32(place + 1))
      }
      return
    }
    wrap(in: shape == .set ? "set" : "map") {
      lua_createtable(state, 0, 0)
      for place in stride(from: 0, to: items.count, by: shape == .set ? 1 : 2) {
        push(items[place], isRESP3: true)
        if shape == .set { lua_pushboolean(state, 1) } else { push(items[place + 1], isRESP3: true) }
        lua_rawset(state, -3)
      }
    }
  }

  private func push(_ bytes: Bytes) {
    bytes.withUnsafeBytes { lua_pushlstring(state, $0.baseAddress?.assumingMemoryBound(to: CChar.self), $0.count) }
  }

  private func wrap(in field: String, _ pushValue: () -> Void) {
    lua_createtable(state, 0, 1)
    pushValue()
    lua_setfield(state, -2, field)
  }

  // MARK: From Lua

  /// - Parameter room: bytes that the reply may take. A table may hold another one many times.
  /// - Returns: nil where that is not enough.
  func popReply(room: inout Int, depth: Int = 0) -> Reply? {
    let top = lua_gettop(state)
    defer { lua_settop(state, top - 1) }
    room -= 32 + (lua_type(state, top) == LUA_TSTRING ? lua_objlen(state, top) : 0)
    guard room >= 0 else { return nil }
    switch lua_type(state, top) {
    case LUA_TSTRING: return .bulk(bytes(at: top))
    case LUA_TBOOLEAN: return lua_toboolean(state, top) == 0 ? .null : .integer(1)
    case LUA_TNUMBER: return .integer(Int(exactly: lua_tonumber(state, top).rounded(.towardZero)) ?? .min)
    case LUA_TTABLE:
      guard depth < Self.depthMax, lua_checkstack(state, 8) != 0 else {
        return CommandError("reached lua stack limit").reply
      }
      return reply(forTableAt: top, room: &room, depth: depth + 1)
    default: return .null
    }
  }

  private func reply(forTableAt table: Int32, room: inout Int, depth: Int) -> Reply? {
    func has(_ field: String, of type: Int32) -> Bool {
      lua_settop(state, table)
      lua_pushstring(state, field)
      lua_rawget(state, table)
      return lua_type(state, -1) == type
    }
    for field in ["err", "ok"] where has(field, of: LUA_TSTRING) {
      room -= lua_objlen(state, -1)
      return field == "ok" ? .status(bytes(at: -1).text) : .error(bytes(at: -1).text)
    }
    if has("double", of: LUA_TNUMBER) { return .double(lua_tonumber(state, -1)) }
    if has("big_number", of: LUA_TSTRING) || has("verbatim_string", of: LUA_TTABLE) {
      return CommandError.unsupported("a big number or verbatim string as a reply").reply
    }
    var items: [Reply] = []
    for field in ["map", "set"] where has(field, of: LUA_TTABLE) {
      lua_pushnil(state)
      while lua_next(state, table + 1) != 0 {
        for index in field == "map" ? [table + 2, table + 3] : [table + 2] {
          lua_pushvalue(state, index)
          guard let item = popReply(room: &room, depth: depth) else { return nil }
          items.append(item)
        }
        lua_settop(state, table + 2)
      }
      return .aggregate(field == "map" ? .map : .set, items)
    }
    while true {
      lua_rawgeti(state, table, Int32(items.count + 1))
      if lua_type(state, -1) == LUA_TNIL { return .array(items) }
      guard let item = popReply(room: &room, depth: depth) else { return nil }
      items.append(item)
    }
  }
}
