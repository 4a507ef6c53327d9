import Keys
import RedisFiles
import Schema
import Values

/// Answers `SYNC` with an RDB file of one snapshot. It takes no lock, and holds a few pages of rows at a time.
final class Export {
  /// What `REPLCONF` has asked for.
  struct Options {
    fileprivate var wantsOnlyFile = false
    fileprivate var databases = Array(0...RedisLimits.functionDatabase)

    mutating func read(_ args: inout Arguments) throws {
      while !args.isAtEnd {
        let pair = try args.next(2)
        switch (pair[0].keyword, pair[1].keyword) {
        case ("capa", _), ("rdb-filter-only", ""): break
        case ("rdb-only", let flag): wantsOnlyFile = flag == "1"
        case ("rdb-filter-only", "functions"): databases = [RedisLimits.functionDatabase]
        case ("databases", _):
          let numbers = Set(pair[1].text.split(separator: ",").map { Int($0) ?? -1 })
          guard numbers.isSubset(of: Options().databases) else { throw CommandError.noSuchDatabase }
          databases = numbers.sorted()
        default: throw Export.noReplicas
        }
      }
    }
  }

  private let socket: RedisSocket
  private let services: RedisServices
  private let rows: FetchedRows
  private let fetcher: RowFetcher
  private let ahead: ReadAhead
  private let space: Keyspace
  private let writer = RDBWriter()

  private static var renamedKeysMax: Int { 256 }
  private static var noReplicas: CommandError { .unsupported("a Redis as a replica of Apus") }

  init(to socket: RedisSocket, _ services: RedisServices) {
    self.socket = socket
    self.services = services
    rows = FetchedRows(within: services.runtime.memory, locks: false)
    fetcher = RowFetcher(services, into: rows)
    ahead = ReadAhead(before: rows)
    space = Keyspace(over: ahead, now: 0, seed: 0)
  }

  /// The connection has to end afterwards: only that tells the client that a file has broken off.
  func run(_ options: Options, as role: RoleID) async throws {
    guard options.wantsOnlyFile else { throw Self.noReplicas }
    var hasBegun = false
    do {
      let tables = try await beginSnapshot(of: options.databases, as: role)
      hasBegun = true
      try await write(tables)
    } catch {
      // This sets the error's reply off from the file.
      if hasBegun { socket.write(raw: Bytes(text: "\r\n\r\n")) }
      await fetcher.rollBack()
      throw error
    }
    await fetcher.rollBack()
  }

  private func beginSnapshot(of databases: [Int], as role: RoleID) async throws -> [KeyTable] {
    func tables() async throws -> [KeyTable] {
      try await services.plane.requireCurrentCatalog(deadline: nil)
      let catalog = services.plane.catalog
      let all = try databases.compactMap { try services.databases.known.table(of: $0, in: catalog) }
      for table in all { try services.databases.require(.select, on: table, of: role, in: catalog) }
      return all
    }
    let before = try await tables()
    space.now = services.circumstances.milliseconds
    try await fetcher.begin()
    guard try await tables().map(\.relation.storage) == before.map(\.relation.storage) else {
      throw CommandError("a database was just created or flushed", code: "TRYAGAIN")
    }
    return before
  }

  private func write(_ tables: [KeyTable]) async throws {
    let mark = Script.digest(of: Bytes(decimal: services.runtime.random.next()))
    socket.write(raw: Bytes(text: "$EOF:\(mark)\r\n"))
    writer.beginFile()
    for table in tables {
      guard table.database == RedisLimits.functionDatabase else {
        try await writeKeys(of: table)
        continue
      }
      for source in try await perform(in: table, { try FunctionStore.sources(in: space) }) {
        writer.add(library: source)
      }
    }
    socket.write(raw: writer.endFile() + mark.utf8)
    await socket.awaitRoom()
  }

  /// The members of a key follow its head, so one page has many small collections whole.
  private func writeKeys(of table: KeyTable) async throws {
    writer.select(database: table.database)
    var range = table.relation.wholeRange
    while true {
      let page = try await read(PageQuery(table: table, range: range))
      guard let last = page.rows.last else { return }
      var end = page.rows.count
      // Where the page has only a few rows of its last key, the next page begins with that key.
      if !page.isLast, let place = page.rows.suffix(end / 4).lastIndex(where: \.isHead) { end = place }
      let isCut = end < page.rows.count
      try await writeKeys(in: page.rows[..<end], isComplete: page.isLast || isCut, of: table)
      if page.isLast { return }
      range.lower =
        isCut
        ? try table.documentKey(for: page.rows[end])
        : try table.range(of: last.bytes(.key), generation: last.integer(.generation) ?? 0).upper
    }
  }

  /// - Parameter isComplete: whether the last key has no members behind the rows.
  private func writeKeys(in rows: ArraySlice<Row>, isComplete: Bool, of table: KeyTable) async throws {
    let starts = rows.indices.filter { rows[$0].isHead }
    var renamed: [Head] = []
    for (start, end) in zip(starts, starts.dropFirst() + [rows.endIndex]) {
      let head = Head(rows[start].bytes(.key), at: [], in: table, row: rows[start], now: space.now)
      guard head.exists else { continue }
      if head.formerKey == nil {
        try await write(head, from: rows[start + 1..<end], isComplete: isComplete || end < rows.endIndex)
      } else {
        renamed.append(head)
      }
    }
    try await writeKeys(renamed: renamed, of: table)
  }

  /// Their members lie under their former names. One request reads those of many keys.
  private func writeKeys(renamed heads: [Head], of table: KeyTable) async throws {
    let all = try heads.map { (head: $0, range: try table.range(of: $0.keyOfMembers, generation: $0.generation)) }
    var rest = all.sorted { KeyRange.isLess($0.range.lower, $1.range.lower) }[...]
    while !rest.isEmpty {
      let asked = rest.prefix(Self.renamedKeysMax)
      let page = try await read(PageQuery(table: table, range: table.relation.wholeRange, parts: asked.map(\.range)))
      let lastKey = try page.rows.last.map(table.documentKey(for:)) ?? []
      for (head, range) in asked {
        let isComplete = page.isLast || !KeyRange.isLess(lastKey, range.upper)
        try await write(head, from: page.rows[...], isComplete: isComplete)
        rest.removeFirst()
        if !isComplete { break }
      }
    }
  }

  private func write(_ head: Head, from members: ArraySlice<Row>, isComplete: Bool) async throws {
    ahead.offer(members, isComplete: isComplete)
    defer { ahead.clear() }
    try await perform(in: head.table, KeyDump(head: head, space: space, writer: writer, isForFile: true).write)
  }

  /// The fetcher bounds the rows and the bytes of a page.
  private func read(_ query: PageQuery) async throws -> Page {
    try await fetcher.fetch(query)
    return rows.nextPage.take() ?? Page(rows: [], isLast: true)
  }

  /// The file's bytes leave between the work's starts.
  private func perform<Value>(in table: KeyTable, _ work: () throws -> Value) async throws -> Value {
    space.database = table.database
    space.steps.beginCommand()
    return try await rows.complete(in: space, work) { miss in
      if writer.byteCount > 64 << 10 {
        socket.write(raw: writer.take())
        await socket.awaitRoom()
      }
      guard socket.isOpen, !socket.isAborted else { throw CancellationError() }
      switch miss {
      case .table: rows.tables[table.database] = table
      case .heads(let keys, _): try await fetcher.fetch(heads: keys, in: table)
      case .members(let keys, _): try await fetcher.fetch(members: keys, in: table)
      case .page(let query): try await fetcher.fetch(query)
      case .thread: break
      case .room: throw SQLError(.internalError, "an export only reads")
      }
    }
  }
}
