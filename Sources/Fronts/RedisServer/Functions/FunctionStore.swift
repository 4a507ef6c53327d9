import Operations
import RedisFiles
import Runtime
import Schema
import Synchronization
import Values

/// The cluster's libraries. They lie in two strings of a database that no client can select: the payload of `FUNCTION DUMP`, and its SHA-1.
/// A node keeps them compiled, and reads the digest before each use. With several regions it has its own replica for that (`FunctionPlacement`).
struct FunctionStore {
  struct Contents: Sendable {
    private(set) var libraries: [Library] = []
    /// By their names in lower case.
    private(set) var functions: [String: Script] = [:]
    /// Empty where there is no library.
    private(set) var digest = Bytes()

    init() {}

    init(_ all: [Library], digest stored: Bytes? = nil) throws {
      libraries = all.sorted { $0.name < $1.name }
      for function in all.flatMap(\.functions)
      where functions.updateValue(function.script, forKey: function.name.lowercased()) != nil {
        throw CommandError("Function \(function.name) already exists")
      }
      digest = stored ?? (all.isEmpty ? [] : Bytes(text: Script.digest(of: payload)))
    }

    /// The function that an `FCALL` names.
    func script(for call: Call) throws -> Script {
      guard let script = functions[call.arguments[1].text.lowercased()] else {
        throw CommandError("Function not found")
      }
      guard Numbers.integer(call.arguments[2]) != nil else { throw CommandError("Bad number of keys provided") }
      guard script.isReadOnly || call.command.access == .writes else {
        throw CommandError("Can not execute a script with write flag using *_ro command.")
      }
      return script
    }

    var payload: Bytes {
      let writer = RDBWriter()
      for library in libraries { writer.add(library: library.source) }
      return writer.endPayload()
    }
  }

  let services: RedisServices
  let loop: any Loop

  private static let payloadKey = Bytes(text: "libraries")
  private static let digestKey = Bytes(text: "digest")

  /// `key`: the digest, and the sources.
  private static let read = Command.read("*libraries", 2) { _, space in
    .bulks([try space.string(of: try space.head(digestKey))] + (try sources(in: space)))
  }

  /// `key key old new payload`: whether the old digest was the stored one, and is replaced.
  private static let replace = Command.write("*replace-libraries", 6, keys: .two) { args, space in
    let heads = try space.heads(try args.next(2))
    guard try space.string(of: heads[0]) == args.next() else { return .flag(false) }
    for var head in heads {
      head.set(try args.next(), expiry: nil)
      if args.all[4].isEmpty { space.remove(head) } else { space.save(head) }
    }
    return .flag(true)
  }

  static func sources(in space: Keyspace) throws -> [Bytes] {
    let head = try space.head(payloadKey)
    return head.exists ? try sources(inPayload: try space.string(of: head)) : []
  }

  static func sources(inPayload bytes: Bytes) throws -> [Bytes] {
    var room = RedisLimits.valueBytesMax
    return try DumpCommands.read(bytes, { try $0.libraries() }) { count in
      room -= count
      if room < 0 { throw tooLarge }
    }
  }

  private static var tooLarge: CommandError {
    CommandError("all libraries together may have \(RedisLimits.valueBytesMax) bytes")
  }

  private func table() throws -> KeyTable? {
    try services.databases.known.table(of: RedisLimits.functionDatabase, in: services.plane.catalog)
  }

  func current() async throws -> Contents {
    for _ in 0..<3 {
      // A read fails if the table is moved at that moment.
      do { return try await readContents() } catch let error as SQLError where error.isTransient {}
    }
    return try await readContents()
  }

  private func readContents() async throws -> Contents {
    try await services.plane.requireCurrentCatalog(deadline: nil)
    guard let table = try table() else { return Contents() }
    services.functionPlacement.check(table, services, on: loop)
    let digest = try await storedDigest(in: table)
    let known = services.libraries.withLock { $0 }
    if digest == known.digest { return known }
    guard case .aggregate(_, let items) = try await run(Self.read, [Self.digestKey], as: .superuser) else {
      throw SQLError(.internalError, "the libraries are no list")
    }
    let strings: [Bytes] = items.compactMap { if case .bulk(let bytes) = $0 { bytes } else { nil } }
    let contents = try Contents(try await compile(Array(strings.dropFirst())), digest: strings[0])
    services.libraries.withLock { $0 = contents }
    return contents
  }

  /// A read of one row sees every acknowledged write, and needs no transaction, whose snapshot would wait for the clocks of all regions.
  private func storedDigest(in table: KeyTable) async throws -> Bytes {
    let key = try table.documentKey(of: Self.digestKey)
    let row = try await services.plane.read(table.read(.points([key])), deadline: nil).next()?.first
    return Head(Self.digestKey, at: key, in: table, row: row, now: services.circumstances.milliseconds).value
  }

  /// The requests as a batch has them: each function's name stands behind the digest of the current libraries.
  /// - Returns: nil where a call will fail. A transaction says why.
  func pinning(_ requests: ArraySlice<Request>) async throws -> ArraySlice<Request>? {
    let contents = try await current()
    var pinned = requests
    for number in requests.indices {
      for (place, call) in requests[number].calls.enumerated() where call.isFunction {
        guard (try? contents.script(for: call)) != nil else { return nil }
        var words = call.arguments
        words[1] = contents.digest + words[1]
        pinned[number].calls[place] = Call(call.command, words, in: call.database)
      }
    }
    return pinned
  }

  /// Nil where this node has other libraries. It then reads the current ones in the background.
  func script(pinnedAs name: Bytes) -> Script? {
    let known = services.libraries.withLock { $0 }
    guard !known.digest.isEmpty, name.starts(with: known.digest) else {
      loop.spawn { _ = try? await current() }
      return nil
    }
    return known.functions[Bytes(name.dropFirst(known.digest.count)).text.lowercased()]
  }

  /// On a thread for queries, since a library's code may run for long.
  func compile(_ sources: [Bytes]) async throws -> [Library] {
    let known = services.libraries.withLock { $0.libraries }
    let work = { @Sendable in try sources.map { source in try known.first { $0.source == source } ?? Library(source) } }
    guard let thread = services.runtime.queries.last else { return try work() }
    return try await Task(executorPreference: thread) { try work() }.value
  }

  /// A function runs with its caller's rights, so a change takes the right to write the functions' own table.
  func change(as caller: Caller, _ edit: (inout [Library]) throws -> Void) async throws {
    for _ in 0..<100 {
      do {
        let old = try await current()
        var libraries = old.libraries
        try edit(&libraries)
        let new = try Contents(libraries)
        if new.digest == old.digest { return }
        let payload = new.payload
        guard payload.count <= RedisLimits.valueBytesMax else { throw Self.tooLarge }
        let arguments = [Self.digestKey, Self.payloadKey, old.digest, new.digest, payload]
        if try await run(Self.replace, arguments, as: caller) == .flag(true) {
          services.libraries.withLock { $0 = new }
          // The first library has created the table.
          if let table = try? table(), services.functionPlacement.check(table, services, on: loop) {
            await awaitLocalReads()
          }
          return
        }
      } catch let error as SQLError where error.isTransient {
        await loop.sleep(nanoseconds: 20_000_000)
      }
    }
    throw CommandError("other clients keep changing the functions; nothing was changed", code: "TRYAGAIN")
  }

  /// Waits some seconds at most until this node reads the libraries from its own replica. So the first calls wait for no other region.
  private func awaitLocalReads() async {
    _ = await loop.value(within: 5_000_000_000) {
      while await loop.sleep(nanoseconds: 100_000_000), let table = try table() {
        guard table.relation.tablespace == services.plane.catalog.globalTablespace else { continue }
        let meter = RoundTripMeter()
        let digest = await RoundTripMeter.$current.withValue(meter) { try? await storedDigest(in: table) }
        if digest != nil, meter.remoteCount == 0 { break }
      }
    }
  }

  private func run(_ command: Command, _ arguments: [Bytes], as caller: Caller) async throws -> Reply {
    let request = Request([Call(internal: command, arguments, in: RedisLimits.functionDatabase)])
    let reply = try await TransactionRun.run([request], as: caller, services, on: loop).replies[0]
    if case .error(let text) = reply { throw CommandError(text: text) }
    return reply
  }
}
