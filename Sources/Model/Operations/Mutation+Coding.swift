import Coding
import Expressions
import Keys
import Schema
import Values

extension ByteWriter {
  package mutating func write(_ mutation: TableMutation) {
    write(OperationsFormat.version)
    writeVarint(UInt64(mutation.table.rawValue))
    writeVarint(UInt64(mutation.schemaVersion))
    if let session = mutation.session {
      write(TableMutation.sessionMark)
      PlanArguments(parameters: [], session: session).write(to: &self)
    }
    if mutation.recordsSteps { writeSteps(of: mutation) }
    if mutation.hasEarlyRows { write(TableMutation.earlyRowsMark) }
    if mutation.followsRows { write(TableMutation.followsRowsMark) }
    if mutation.isBlind { write(TableMutation.blindMark) }
    switch mutation.mutation {
    case .insert(let rows, let onConflict):
      write(UInt8(1))
      write(rows)
      write(onConflict)
    case .update(let selection, let filter, let assignments):
      write(UInt8(2))
      write(selection)
      writeOptional(filter) { $0.write($1) }
      write(assignments)
    case .delete(let selection, let filter):
      write(UInt8(3))
      write(selection)
      writeOptional(filter) { $0.write($1) }
    }
    writeOptional(mutation.returning) { writer, expressions in
      writer.writeArray(expressions) { $0.write($1) }
    }
    write(mutation.wantsChanges)
    write(mutation.movesRows)
    write(mutation.hasFoundKeys)
  }

  private mutating func writeSteps(of mutation: TableMutation) {
    write(TableMutation.stepsMark)
    writeOptional(mutation.stepNumber) { $0.writeFixed($1) }
    writeArray(mutation.places) { $0.writeCount($1) }
    // A tablet gets only those of its own rows: a rule may keep the others from its nodes.
    var moved: [[UInt8]] = []
    if case .delete(.points(let keys), _) = mutation.mutation { moved = keys.filter { mutation.newKeys[$0] != nil } }
    writeArray(moved) { writer, key in
      writer.write(key)
      writer.write(mutation.newKeys[key] ?? [])
    }
  }

  private mutating func write(_ action: ConflictAction) {
    switch action {
    case .fail: write(UInt8(1))
    case .doNothing: write(UInt8(2))
    case .update(let assignments, let filter):
      write(UInt8(3))
      write(assignments)
      writeOptional(filter) { $0.write($1) }
    }
  }

  private mutating func write(_ assignments: [Assignment]) {
    writeArray(assignments) { writer, assignment in
      writer.writeCount(assignment.column)
      writer.write(assignment.value)
    }
  }

  package mutating func write(_ result: MutationResult) {
    write(OperationsFormat.version)
    writeCount(result.affectedCount)
    write(result.returned)
    writeArray(result.changes) { writer, change in
      writer.writeOptional(change.old) { $0.write([$1]) }
      writer.writeOptional(change.new) { $0.write([$1]) }
    }
  }

  /// In the order of the ids, so that equal dictionaries have equal bytes.
  @inlinable public mutating func writeByTable<Value>(
    _ values: [TableID: Value], _ write: (inout ByteWriter, Value) -> Void
  ) {
    writeCount(values.count)
    if values.isEmpty { return }
    var ids = Array(values.keys)
    ids.sort()
    for id in ids {
      writeVarint(UInt64(id.rawValue))
      if let value = values[id] { write(&self, value) }
    }
  }
}

extension ByteReader {
  package mutating func readTableMutation() throws(CodingError) -> TableMutation {
    try readFormat(OperationsFormat.version, of: "mutation")
    let (table, version): (TableID, UInt32) = (try TableID(from: &self), try readNarrow())
    var (first, session): (UInt8, SessionContext?) = (try readByte(), nil)
    if first == TableMutation.sessionMark {
      (session, first) = (try PlanArguments(from: &self).session, try readByte())
    }
    let recordsSteps = first == TableMutation.stepsMark
    var stepNumber: UInt32?
    var newKeys: [[UInt8]: [UInt8]] = [:]
    var places: [Int] = []
    if recordsSteps {
      if try readBool() { stepNumber = try readFixed() as UInt32 }
      places = try readArray { reader throws(CodingError) in try reader.readNarrow() }
      for _ in 0..<(try readCount(minimumSize: 2)) {
        let key = try readBytes()
        newKeys[key] = try readBytes()
      }
      first = try readByte()
    }
    let hasEarlyRows = first == TableMutation.earlyRowsMark
    if hasEarlyRows { first = try readByte() }
    let followsRows = first == TableMutation.followsRowsMark
    if followsRows { first = try readByte() }
    let isBlind = first == TableMutation.blindMark
    var mutation = TableMutation(
      table: table, schemaVersion: version, mutation: try readMutation(isBlind ? try readByte() : first),
      returning: try readOptional { reader throws(CodingError) in
        try reader.readArray { reader throws(CodingError) in try reader.readExpression() }
      }, wantsChanges: try readBool())
    (mutation.isBlind, mutation.followsRows, mutation.session) = (isBlind, followsRows, session)
    mutation.recordsSteps = recordsSteps
    mutation.hasEarlyRows = hasEarlyRows
    mutation.stepNumber = stepNumber
    mutation.newKeys = newKeys
    mutation.places = places
    mutation.movesRows = try readBool()
    mutation.hasFoundKeys = try readBool()
    return mutation
  }

  private mutating func readMutation(_ kind: UInt8) throws(CodingError) -> Mutation {
    switch kind {
    case 1: .insert(rows: try readRows(), onConflict: try readConflictAction())
    case 2: .update(try readKeySelection(), filter: try readFilter(), try readAssignments())
    case 3: .delete(try readKeySelection(), filter: try readFilter())
    default: throw .malformed(what: "mutation")
    }
  }

  private mutating func readConflictAction() throws(CodingError) -> ConflictAction {
    switch try readByte() {
    case 1: .fail
    case 2: .doNothing
    case 3: .update(try readAssignments(), filter: try readFilter())
    default: throw .malformed(what: "conflict action")
    }
  }

  private mutating func readFilter() throws(CodingError) -> Expression? {
    try readOptional { reader throws(CodingError) in try reader.readExpression() }
  }

  private mutating func readAssignments() throws(CodingError) -> [Assignment] {
    try readArray(minimumSize: 2) { reader throws(CodingError) in
      Assignment(column: try reader.readNarrow(), value: try reader.readExpression())
    }
  }

  package mutating func readMutationResult() throws(CodingError) -> MutationResult {
    try readFormat(OperationsFormat.version, of: "mutation result")
    return MutationResult(
      affectedCount: try readNarrow(), returned: try readRows(),
      changes: try readArray(minimumSize: 2) { reader throws(CodingError) in
        RowChange(old: try reader.readOptionalRow(), new: try reader.readOptionalRow())
      })
  }

  private mutating func readOptionalRow() throws(CodingError) -> Row? {
    try readOptional { reader throws(CodingError) in
      guard let row = try reader.readRows().first else { throw .malformed(what: "changed row") }
      return row
    }
  }

  @inlinable public mutating func readByTable<Value>(_ read: (inout ByteReader) throws(CodingError) -> Value)
    throws(CodingError)
    -> [TableID: Value]
  {
    var values: [TableID: Value] = [:]
    for _ in 0..<(try readCount(minimumSize: 2)) {
      let id = try TableID(from: &self)
      values[id] = try read(&self)
    }
    return values
  }
}

extension TableMutation {
  /// Stands before the kind of a blind one.
  fileprivate static let blindMark: UInt8 = 4
  /// Stands before a session, which comes first.
  fileprivate static let sessionMark: UInt8 = 5
  /// Comes behind the session.
  fileprivate static let followsRowsMark: UInt8 = 6
  /// Comes between these two.
  fileprivate static let stepsMark: UInt8 = 7
  /// Comes behind the steps.
  fileprivate static let earlyRowsMark: UInt8 = 8
}

extension TableMutation: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readTableMutation() }
  package func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension MutationResult: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readMutationResult() }
  package func write(to writer: inout ByteWriter) { writer.write(self) }
}
