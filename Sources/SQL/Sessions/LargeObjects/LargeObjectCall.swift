import Binder
import Executor
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Values

/// One call of a `LargeObjectFunction`. Results and errors are those of PostgreSQL.
struct LargeObjectCall {
  private typealias Descriptor = OpenLargeObjects.Descriptor

  private let data: any Transaction
  private let dataPlane: any DataPlane
  private let opened: OpenLargeObjects
  private let rights: Rights
  private let deadline: Deadline?
  private let memory: MemoryShare
  private let caller: CallingStatement

  /// `INV_WRITE` and `INV_READ`.
  private static let writeMode: Int32 = 0x20000
  private static let readMode: Int32 = 0x40000
  /// The longest `bytea`.
  private static let resultBytesMax = (1 << 30) - 5

  private var store: LargeObjectStore { LargeObjectStore(data, deadline: deadline) }

  /// - Parameter arguments: none is NULL.
  /// - Parameter mayDefer: whether `lowrite` may leave its bytes in the session.
  static func value(
    of function: LargeObjectFunction, _ arguments: Row, as rights: Rights, from caller: CallingStatement = .init(),
    mayDefer: Bool = false,
    in session: isolated SQLSession
  ) async throws(SQLError) -> Datum {
    if let remoteSession = session.remoteSession { throw remoteSession.decline() }
    session.recording.stop(.sideEffect)
    if function.writes {
      try session.requireWritable("\(function.rawValue)()")
      try await session.portals.keepRows(in: session.transaction?.data, writing: true)
    }
    if [.create, .createAny, .fromBytes].contains(function) {
      let tablespace = session.facts.databaseObject(in: session.catalog).tablespace
      try await LargeObjectTable.objects.create(in: tablespace, session.dataPlane)
    }
    if session.readTime != nil { try session.beginReadOfPast() }
    let call = try LargeObjectCall(as: rights, from: caller, in: session)
    try session.requireAccessToPast(as: rights.role)
    // A later statement that runs again must not begin the transaction anew.
    session.transaction?.noteStatement()
    try await call.data.takeSnapshot(for: .transaction)
    let resume = call.data.suspendStatement(holdingHistory: false)
    defer { resume() }
    if function != .write || !mayDefer { try await call.flush() }
    return try await call.run(function, arguments, mayDefer: mayDefer, in: session)
  }

  /// Stores the bytes that `lowrite` has left in the session.
  static func flush(in session: isolated SQLSession) async throws(SQLError) {
    try await LargeObjectCall(as: session.rights, from: CallingStatement(), in: session).flush()
  }

  private init(as rights: Rights, from caller: CallingStatement, in session: isolated SQLSession) throws(SQLError) {
    data = try session.beginData()
    opened = session.transaction?.largeObjects ?? OpenLargeObjects()
    session.transaction?.largeObjects = opened
    // The caller may have looked at the catalog before the transaction had its time.
    self.rights = session.facts.rights(of: rights.role, in: data.catalog)
    dataPlane = session.dataPlane
    self.caller = caller
    deadline = session.statementDeadline()
    memory = MemoryShare(of: session.limits.execution.memory)
  }

  private func run(_ function: LargeObjectFunction, _ arguments: Row, mayDefer: Bool, in session: isolated SQLSession)
    async throws(SQLError) -> Datum
  {
    func integer(_ place: Int) -> Int64 {
      switch arguments[place] {
      case .int4(let value): Int64(value)
      case .int8(let value): value
      case .oid(let value): Int64(value)
      default: 0
      }
    }
    let id = UInt32(truncatingIfNeeded: integer(0))
    let number = Int32(truncatingIfNeeded: integer(0))
    let bytes: [UInt8] = if case .bytes(let given)? = arguments.last { given } else { [] }
    switch function {
    case .create, .createAny, .fromBytes:
      let object = try await store.create(
        function == .createAny ? 0 : id, owner: rights.role, numberedBy: dataPlane)
      try await store.write(bytes, at: 0, to: object)
      return .oid(object.id)
    case .get:
      let isPart = arguments.count > 1
      if isPart, integer(2) < 0 { throw SQLError(.invalidParameterValue, "requested length cannot be negative") }
      let (object, mark) = try await ofStatement(id)
      try await require(.select, on: object)
      let offset = isPart ? try Self.checked(target: integer(1)) : 0
      return .bytes(
        try await read(isPart ? integer(2) : object.size, at: offset, of: object, from: past(through: mark)))
    case .put:
      let object = try await store.lock(id)
      try await require([.select, .update], on: object)
      try Self.requireRoom(for: bytes, at: try Self.checked(target: integer(1)))
      try await store.write(bytes, at: integer(1), to: object)
      return .text("")
    case .unlink:
      let object = try await store.lock(id)
      try object.requireOwnership(of: rights)
      opened.close { $0.id == id }
      try await store.remove(object)
      return .int4(1)
    case .open:
      return .int4(try await open(id, mode: Int32(integer(1)), depth: session.transaction?.savepoints.count ?? 0))
    case .close:
      _ = try opened.descriptor(number)
      opened.close(Int(number))
      return .int4(0)
    case .read: return .bytes(try await read(number, count: max(0, integer(1))))
    case .write:
      try await write(bytes, through: number, mayDefer: mayDefer)
      return .int4(Int32(clamping: bytes.count))
    case .seek, .seek64, .tell, .tell64:
      if arguments.count > 1 { try await seek(number, by: integer(1), from: integer(2)) }
      let position = try opened.descriptor(number).position
      if function == .seek64 || function == .tell64 { return .int8(position) }
      guard let narrow = Int32(exactly: position) else {
        throw SQLError("22003", "\(function.rawValue) result out of range for large-object descriptor \(number)")
      }
      return .int4(narrow)
    case .truncate, .truncate64:
      let descriptor = try writable(number)
      guard (0...LargeObject.sizeMax).contains(integer(1)) else {
        throw SQLError(.invalidParameterValue, "invalid large object truncation target: \(integer(1))")
      }
      try await store.resize(try await store.lock(descriptor.id), to: integer(1))
      return .int4(0)
    case .importFile, .exportFile:
      throw .unsupported(
        "\(function.rawValue)() with a file of the server", hint: "Use psql's \\\(function.rawValue), or your driver's."
      )
    }
  }

  /// The grants of an object are in its row. So a reader of the past has those of that time, and has to ask for today's.
  private func require(_ wanted: Privileges, on object: LargeObject) async throws(SQLError) {
    if let author = rights.codeAuthor { try object.require(wanted, of: rights.of(author)) }
    try object.require(wanted, of: rights.past?.then ?? rights)
    let now = rights.past?.now ?? rights
    guard data.options.chosenTime != nil, !now.isSuperuser else { return }
    let present = dataPlane.begin(TransactionOptions(isReadOnly: true, processID: data.options.processID))
    let found: LargeObject?
    do throws(SQLError) {
      found = try await LargeObjectStore(present, deadline: deadline).objectIfPresent(object.id)
    } catch {
      await present.rollback()
      throw error
    }
    await present.rollback()
    // The last grants of an object go with it.
    try (found ?? LargeObject(id: object.id, owner: object.access.owner)).require(wanted, of: now)
  }

  // MARK: Reading

  /// The object in a new snapshot, which later reads share.
  private func newest(_ id: UInt32) async throws(SQLError) -> LargeObject {
    data.beginStatement(reading: nil)
    try await data.takeSnapshot(for: .statement)
    return try await store.object(id)
  }

  /// The object in the snapshot of the statement that has found its number in a row. Without such a statement, in a new one.
  /// - Returns: also the mark of the transaction's own writes that belong to this snapshot.
  private func ofStatement(_ id: UInt32) async throws(SQLError) -> (LargeObject, SavepointMark) {
    guard caller.hasSnapshot, let mark = caller.beginning else { return (try await newest(id), data.mark()) }
    try await data.takeSnapshot(for: .statement)
    return (try await past(through: mark).object(id), mark)
  }

  private func past(through mark: SavepointMark) -> LargeObjectStore {
    LargeObjectStore(data, deadline: deadline, through: mark)
  }

  private func open(_ id: UInt32, mode: Int32, depth: Int) async throws(SQLError) -> Int32 {
    guard mode & (Self.readMode | Self.writeMode) != 0 else {
      throw SQLError(.invalidParameterValue, "invalid flags for opening a large object: \(mode)")
    }
    let writes = mode & Self.writeMode != 0
    if writes {
      try await require([.select, .update], on: try await newest(id))
      return try opened.add(Descriptor(id: id, snapshot: nil, depth: depth))
    }
    let (object, mark) = try await ofStatement(id)
    try await require(.select, on: object)
    let snapshot = OpenLargeObjects.Snapshot(
      of: object, resume: data.suspendStatement(holdingHistory: true), mark: mark)
    return try opened.add(Descriptor(id: id, snapshot: snapshot, depth: depth))
  }

  /// Up to so many bytes.
  private func read(_ count: Int64, at offset: Int64, of object: LargeObject, from store: LargeObjectStore)
    async throws(SQLError) -> [UInt8]
  {
    let count = max(0, min(count, object.size - offset))
    guard count <= Self.resultBytesMax else { throw SQLError("54000", "large object read request is too large") }
    guard memory.holds(Int(count)) else { throw .tooMuchMemory("The read of a large object", memory) }
    return try await store.bytes(offset..<offset + count, of: object)
  }

  private func read(_ number: Int32, count: Int64) async throws(SQLError) -> [UInt8] {
    let descriptor = try opened.descriptor(number)
    let bytes =
      if let snapshot = descriptor.snapshot {
        try await read(count, at: descriptor.position, of: snapshot)
      } else {
        try await read(count, at: descriptor.position, of: try await newest(descriptor.id), from: store)
      }
    opened.descriptors[Int(number)]?.position += Int64(bytes.count)
    return bytes
  }

  /// A read that goes on where the last one ended fetches ahead, twice as much each time.
  private func read(_ wanted: Int64, at offset: Int64, of snapshot: OpenLargeObjects.Snapshot) async throws(SQLError)
    -> [UInt8]
  {
    let count = min(wanted, snapshot.object.size - offset)
    if count <= 0 { return [] }
    var ahead = Int64(LargeObjectTable.chunkBytes)
    if let (owner, run) = opened.readAhead, owner === snapshot, (run.offset...run.end).contains(offset) {
      let start = Int(offset - run.offset)
      if offset + count <= run.end { return Array(run.bytes[start..<start + Int(count)]) }
      ahead = Int64(min(2 * run.bytes.count, LargeObjectStore.requestBytes))
    }
    snapshot.resume()
    let bytes = try await read(max(count, ahead), at: offset, of: snapshot.object, from: past(through: snapshot.mark))
    if bytes.count > LargeObjectStore.requestBytes { return bytes }
    opened.readAhead = (snapshot, OpenLargeObjects.Run(offset: offset, bytes: bytes))
    return Array(bytes[..<Int(count)])
  }

  private func seek(_ number: Int32, by offset: Int64, from whence: Int64) async throws(SQLError) {
    let descriptor = try opened.descriptor(number)
    let base: Int64
    switch whence {
    case 0: base = 0
    case 1: base = descriptor.position
    case 2:
      if let snapshot = descriptor.snapshot {
        base = snapshot.object.size
      } else {
        base = try await newest(descriptor.id).size
      }
    default: throw SQLError(.invalidParameterValue, "invalid whence setting: \(whence)")
    }
    let target = try Self.checked(target: base &+ offset)
    opened.descriptors[Int(number)]?.position = target
  }

  private static func checked(target: Int64) throws(SQLError) -> Int64 {
    guard (0...LargeObject.sizeMax).contains(target) else {
      throw SQLError(.invalidParameterValue, "invalid large object seek target: \(target)")
    }
    return target
  }

  // MARK: Writing

  private static func requireRoom(for bytes: [UInt8], at offset: Int64) throws(SQLError) {
    guard offset + Int64(bytes.count) > LargeObject.sizeMax else { return }
    throw SQLError(.invalidParameterValue, "invalid large object write request size: \(bytes.count)")
  }

  private func writable(_ number: Int32) throws(SQLError) -> Descriptor {
    let descriptor = try opened.descriptor(number)
    guard descriptor.snapshot == nil else {
      throw SQLError(.objectNotInPrerequisiteState, "large object descriptor \(number) was not opened for writing")
    }
    return descriptor
  }

  /// The first write of a descriptor is never deferred, so it is the one that waits for another writer.
  private func write(_ bytes: [UInt8], through number: Int32, mayDefer: Bool) async throws(SQLError) {
    var descriptor = try writable(number)
    try Self.requireRoom(for: bytes, at: descriptor.position)
    if bytes.isEmpty { return }
    if opened.unwritten?.id == descriptor.id, opened.unwritten?.run.end == descriptor.position {
      opened.unwritten?.run.bytes += bytes
    } else {
      try await flush()
      opened.unwritten = (descriptor.id, OpenLargeObjects.Run(offset: descriptor.position, bytes: bytes))
    }
    // Each run ends at a multiple of a request's size, if the client's writes allow, so that no chunk is written twice.
    let start = opened.unwritten?.run.offset ?? 0
    let requestBytes = Int64(LargeObjectStore.requestBytes)
    descriptor.position += Int64(bytes.count)
    if !mayDefer || !descriptor.hasWritten || descriptor.position / requestBytes > start / requestBytes {
      try await flush()
    }
    descriptor.hasWritten = true
    opened.descriptors[Int(number)] = descriptor
  }

  private func flush() async throws(SQLError) {
    guard let (id, run) = opened.unwritten.take() else { return }
    try await store.write(run.bytes, at: run.offset, to: try await store.lock(id))
  }
}

extension LargeObjectFunction {
  fileprivate var writes: Bool {
    switch self {
    case .create, .createAny, .fromBytes, .put, .unlink, .write, .truncate, .truncate64: true
    case .get, .open, .close, .read, .seek, .seek64, .tell, .tell64, .importFile, .exportFile: false
    }
  }
}
