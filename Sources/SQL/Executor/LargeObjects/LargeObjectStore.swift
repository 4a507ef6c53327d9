import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// The large objects of a database, as one transaction reads and writes them. It checks no privileges.
///
/// A writer locks the object's row before it touches a chunk, so an object has one writer at a time. No chunk has bytes behind the
/// object's size. In `READ COMMITTED` a lock begins a new snapshot, so a caller within a statement suspends that first.
package struct LargeObjectStore {
  private let data: any Transaction
  private let keys: KeyValueTransaction
  private let deadline: Deadline?
  /// Reads do not see what the transaction has written behind it.
  private let mark: SavepointMark?

  /// What one request reads or writes at most.
  package static let requestBytes = 1 << 20
  private static let chunkBytes = Int64(LargeObjectTable.chunkBytes)

  package init(_ data: any Transaction, deadline: Deadline?, through mark: SavepointMark? = nil) {
    self.data = data
    self.deadline = deadline
    self.mark = mark
    keys = KeyValueTransaction(data, deadline: deadline)
  }

  private func table(_ table: LargeObjectTable) throws(SQLError) -> TableDescriptor {
    guard let stored = try table.stored(in: data.catalog) else { throw table.damage }
    return stored
  }

  private static func missing(_ id: UInt32) -> SQLError {
    SQLError(.undefinedObject, "large object \(id) does not exist")
  }

  private static func read(_ selection: KeySelection, of table: TableDescriptor) -> TableRead {
    let projection = table.columns.enumerated().map { Expression.column($0.offset, $0.element.type) }
    return TableRead(
      table: table.id, schemaVersion: table.version, selection: selection,
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false)
  }

  private func rows(at keyValues: [Row], of table: TableDescriptor) async throws(SQLError) -> [Row] {
    if keyValues.isEmpty { return [] }
    let points = try keyValues.map { values throws(SQLError) in try table.documentKey(keyValues: values) }
    return try await rows(.points(points.sortedOnce), of: table)
  }

  private func rows(_ selection: KeySelection, of table: TableDescriptor) async throws(SQLError) -> [Row] {
    var read = Self.read(selection, of: table)
    read.ownWritesThrough = mark
    return try await data.read(read, seeing: .snapshot, locking: nil, deadline: deadline).all()
  }

  // MARK: Objects

  /// The object in the snapshot.
  package func object(_ id: UInt32) async throws(SQLError) -> LargeObject {
    guard let object = try await objectIfPresent(id) else { throw Self.missing(id) }
    return object
  }

  package func objectIfPresent(_ id: UInt32) async throws(SQLError) -> LargeObject? {
    guard let objects = try LargeObjectTable.objects.stored(in: data.catalog),
      let row = try await rows(at: [[.oid(id)]], of: objects).first
    else { return nil }
    return try LargeObject(row)
  }

  /// Waits for the object's writer, and keeps later ones out until the transaction ends.
  package func lock(_ id: UInt32) async throws(SQLError) -> LargeObject {
    guard let object = try await lockIfPresent(id) else { throw Self.missing(id) }
    return object
  }

  package func lockIfPresent(_ id: UInt32) async throws(SQLError) -> LargeObject? {
    guard let objects = try LargeObjectTable.objects.stored(in: data.catalog) else { return nil }
    data.beginStatement(reading: nil)
    let key = try objects.documentKey(keyValues: [.oid(id)])
    let locked = try await keys.lock(
      [key], in: objects, RowLocking(strength: .update, policy: .wait), seeing: .snapshot)
    // Later reads see the chunks of the writer that it has waited for.
    data.beginStatement(reading: nil)
    guard let row = locked[key] else { return nil }
    return try LargeObject(row)
  }

  /// - Parameter id: 0 for any that is free.
  /// - Returns: the empty object, locked.
  package func create(_ id: UInt32, owner: RoleID, numberedBy dataPlane: any DataPlane) async throws(SQLError)
    -> LargeObject
  {
    let objects = try table(.objects)
    var stride = 1
    while true {
      let object = LargeObject(id: id == 0 ? try await number(stride, dataPlane) : id, owner: owner)
      let insert = TableMutation(
        table: objects.id, schemaVersion: objects.version,
        mutation: .insert(rows: [object.row], onConflict: .doNothing),
        returning: nil)
      data.beginStatement(reading: nil)
      if try await data.write(insert, deadline: deadline).affectedCount == 1 { return object }
      guard id == 0 else {
        throw SQLError(
          .uniqueViolation, "duplicate key value violates unique constraint \"pg_largeobject_metadata_oid_index\"",
          detail: "Key (oid)=(\(id)) already exists.")
      }
      // A dump has brought its own numbers, perhaps millions in a row.
      stride = min(2 * stride, 10_000)
    }
  }

  /// The last of so many new numbers.
  private func number(_ count: Int, _ dataPlane: any DataPlane) async throws(SQLError) -> UInt32 {
    let user = SequenceUser(transaction: data.id, lockTimeoutMilliseconds: 0, deadline: deadline)
    guard let sequence = data.catalog.relation(schema: LargeObjectTable.schema, name: LargeObjectTable.numbers),
      let value = try await dataPlane.nextValues(of: sequence.id, count: count, for: user).last,
      let number = UInt32(exactly: value), number != 0
    else { throw LargeObjectTable.objects.damage }
    return number
  }

  /// Stores the size and the access of a locked object.
  package func store(_ object: LargeObject) async throws(SQLError) {
    var batch = WriteBatch()
    batch.put([object.row], into: try table(.objects))
    try await keys.write(batch)
  }

  /// - Parameter object: is locked.
  package func remove(_ object: LargeObject) async throws(SQLError) {
    if object.size > 0 { try await removeChunks(of: object, from: 0) }
    try await comment(on: object, nil)
    let objects = try table(.objects)
    var batch = WriteBatch()
    batch.delete([try objects.documentKey(for: object.row)], from: objects)
    try await keys.write(batch)
  }

  /// - Parameter object: is locked.
  package func comment(on object: LargeObject, _ text: String?) async throws(SQLError) {
    if text == nil, data.catalog.table(.comments) == nil { return }
    let comments = try table(.comments)
    var batch = WriteBatch()
    if let text {
      batch.put([[.oid(object.id), .text(text)]], into: comments)
    } else {
      batch.deleteIfPresent([try comments.documentKey(keyValues: [.oid(object.id)])], from: comments)
    }
    try await keys.write(batch)
  }

  // MARK: Bytes

  private func chunkKeys(of object: LargeObject, from first: Int64, before end: Int64) throws(SQLError) -> KeyRange {
    let chunks = try table(.chunks)
    return KeyRange(
      lower: try chunks.documentKey(keyValues: [.oid(object.id), .int4(Int32(first))]),
      upper: try chunks.documentKey(keyValues: [.oid(object.id), .int4(Int32(clamping: end))]))
  }

  /// It reads ranges of keys: a read by key would copy each chunk into the row cache, in the place of rows that are in use.
  private func chunks(_ runs: [ClosedRange<Int64>], of object: LargeObject) async throws(SQLError) -> [Int64: [UInt8]] {
    if runs.isEmpty { return [:] }
    let ranges = try runs.map { run throws(SQLError) in
      try chunkKeys(of: object, from: run.lowerBound, before: run.upperBound + 1)
    }
    var found: [Int64: [UInt8]] = [:]
    for row in try await rows(.ranges(ranges.merged), of: try table(.chunks)) {
      guard case .int4(let number) = row[1], case .bytes(let bytes) = row[2], bytes.count <= Self.chunkBytes else {
        throw LargeObjectTable.chunks.damage
      }
      found[Int64(number)] = bytes
    }
    return found
  }

  /// - Parameter range: lies within the object.
  package func bytes(_ range: Range<Int64>, of object: LargeObject) async throws(SQLError) -> [UInt8] {
    precondition(
      range.isEmpty || range.lowerBound >= 0 && range.upperBound <= object.size, "a read outside of its object")
    var bytes: [UInt8] = []
    bytes.reserveCapacity(range.count)
    var position = range.lowerBound
    while position < range.upperBound {
      let end = Self.endOfRequest(from: position, upTo: range.upperBound)
      let numbers = position / Self.chunkBytes...(end - 1) / Self.chunkBytes
      let found = try await chunks([numbers], of: object)
      for number in numbers {
        let start = number * Self.chunkBytes
        let wanted = Int(position - start)..<Int(min(end - start, Self.chunkBytes))
        let chunk = found[number] ?? []
        let stored = wanted.clamped(to: chunk.indices)
        bytes += chunk[stored]
        bytes += [UInt8](repeating: 0, count: wanted.count - stored.count)
        position += Int64(wanted.count)
      }
    }
    return bytes
  }

  private static func endOfRequest(from position: Int64, upTo end: Int64) -> Int64 {
    min(end, position - position % chunkBytes + Int64(requestBytes))
  }

  /// - Parameter object: is locked.
  package func write(_ bytes: [UInt8], at offset: Int64, to object: LargeObject) async throws(SQLError) {
    let end = offset + Int64(bytes.count)
    precondition(offset >= 0 && end <= LargeObject.sizeMax, "a write outside of any object")
    if bytes.isEmpty { return }
    // The chunks at both ends may keep some of their bytes.
    var partial: [Int64] = []
    let lead = offset % Self.chunkBytes
    if lead > 0, offset - lead < object.size { partial.append(offset / Self.chunkBytes) }
    if end % Self.chunkBytes > 0, end < object.size { partial.append(end / Self.chunkBytes) }
    let old = try await chunks(partial.map { $0...$0 }, of: object)
    var position = offset
    while position < end {
      let last = Self.endOfRequest(from: position, upTo: end)
      var rows: [Row] = []
      while position < last {
        let number = position / Self.chunkBytes
        let start = number * Self.chunkBytes
        let place = Int(position - start)..<Int(min(last - start, Self.chunkBytes))
        var chunk = old[number] ?? []
        chunk += [UInt8](repeating: 0, count: max(0, place.lowerBound - chunk.count))
        let first = Int(position - offset)
        chunk.replaceSubrange(place.clamped(to: chunk.indices), with: bytes[first..<first + place.count])
        rows.append([.oid(object.id), .int4(Int32(number)), .bytes(chunk)])
        position += Int64(place.count)
      }
      var batch = WriteBatch()
      batch.put(rows, into: try table(.chunks))
      if position == end {
        // Also where the size stays: a writer with an older snapshot must meet this version.
        var longer = object
        longer.size = max(object.size, end)
        batch.put([longer.row], into: try table(.objects))
      }
      try await keys.write(batch)
    }
  }

  /// Cuts a locked object, or extends it with zeros.
  package func resize(_ object: LargeObject, to size: Int64) async throws(SQLError) {
    precondition((0...LargeObject.sizeMax).contains(size), "no object has \(size) bytes")
    if size < object.size {
      let number = size / Self.chunkBytes
      let kept = Int(size % Self.chunkBytes)
      if kept > 0, let chunk = try await chunks([number...number], of: object)[number], chunk.count > kept {
        var batch = WriteBatch()
        batch.put([[.oid(object.id), .int4(Int32(number)), .bytes(Array(chunk[..<kept]))]], into: try table(.chunks))
        try await keys.write(batch)
      }
      try await removeChunks(of: object, from: kept > 0 ? number + 1 : number)
    }
    var resized = object
    resized.size = size
    try await store(resized)
  }

  private func removeChunks(of object: LargeObject, from number: Int64) async throws(SQLError) {
    let chunks = try table(.chunks)
    let range = try chunkKeys(of: object, from: number, before: .max)
    let removal = TableMutation(
      table: chunks.id, schemaVersion: chunks.version, mutation: .delete(.ranges([range]), filter: nil), returning: nil)
    _ = try await data.write(removal, deadline: deadline)
  }
}
