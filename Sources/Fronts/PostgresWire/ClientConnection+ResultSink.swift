import NIOCore
import Runtime
import SessionState
import Sessions
import Values

// What a running statement yields. Everything is appended to the connection's output; `drain` sends it when there is
// enough, and waits where the client does not keep up.

extension ClientConnection: ResultSink {
  package nonisolated func columns(_ columns: [ResultColumn]) {
    onOwnLoop(with: columns) { $0.send(.rowDescription($1)) }
  }

  package nonisolated func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings)
    throws(SQLError) -> Int
  {
    try onOwnLoop(with: (rows, columns, settings)) { $0.write($1.0, columns: $1.1, settings: $1.2) }.get()
  }

  private func write(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) -> Result<
    Int, SQLError
  > {
    let bytesMax = isOver ? 0 : services.settings.flushBytes
    var count = 0
    defer { counters.rowsSent &+= count }
    let all = rows.span
    while count < all.count, out.readableBytes < bytesMax {
      do { try rowWriter.write(all[count], columns: columns, settings: settings, into: &out) } catch {
        return .failure(error)
      }
      count += 1
    }
    return .success(count)
  }

  package nonisolated func complete(tag: String) { onOwnLoop(with: tag) { $0.send(.commandComplete(tag: $1)) } }

  package nonisolated func emptyQuery() {
    onOwnLoop(with: ()) { connection, _ in connection.send(.emptyQueryResponse) }
  }

  package nonisolated var isFull: Bool { onOwnLoop(with: ()) { connection, _ in connection.mustDrain } }

  private var mustDrain: Bool { isOver || out.readableBytes >= services.settings.flushBytes }

  package func notice(_ notice: SQLError, severity: NoticeSeverity) async throws(SQLError) {
    send(.notice(notice, severity))
    // The statement may run for a long time yet.
    flush()
    if !socket.isWritable { try await waitUntilWritable() }
  }

  package func parameterStatus(name: String, value: String) async throws(SQLError) {
    send(.parameterStatus(name: name, value: value))
    try await drain()
  }

  // MARK: COPY FROM STDIN

  package func copyInBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    var effects: [ConnectionMachine.Effect] = []
    guard machine.copyInBegan(format, columnCount: columnCount, effects: &effects) else { throw Self.noCopy }
    carryOutSending(effects)
    flush()
    try await drain()
  }

  package func copyData() async throws(SQLError) -> [UInt8]? {
    while case .copyIn = machine.phase {
      guard let message = await nextMessage() else { throw Self.clientGone }
      var effects: [ConnectionMachine.Effect] = []
      machine.received(message, effects: &effects)
      for effect in effects {
        switch effect {
        case .copyBytes(let bytes): return bytes
        case .copyEnd: return nil
        case .copyFail(let error): throw error
        case .send, .sendByte, .startTLS, .flush, .close, .cancel, .authenticate, .ready:
          carryOutSending([effect])
        }
      }
    }
    if isOver { throw Self.clientGone }
    return nil
  }

  // MARK: COPY TO STDOUT

  package func copyOutBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {
    var effects: [ConnectionMachine.Effect] = []
    guard machine.copyOutBegan(format, columnCount: columnCount, effects: &effects) else { throw Self.noCopy }
    carryOutSending(effects)
    try await drain()
  }

  /// One CopyData message for each row, as PostgreSQL sends it and some clients rely on.
  package func copyOut(_ bytes: [UInt8], rowEnds: [Int]) async throws(SQLError) {
    guard case .copyOut = machine.phase else { throw Self.noCopy }
    var start = 0
    for end in rowEnds where end > start && end <= bytes.count {
      writeCopyData(bytes[start..<end])
      start = end
      try await drain()
    }
    if start < bytes.count {
      writeCopyData(bytes[start...])
      try await drain()
    }
  }

  package func copyOutEnd() async throws(SQLError) {
    var effects: [ConnectionMachine.Effect] = []
    machine.copyOutEnded(effects: &effects)
    carryOutSending(effects)
    try await drain()
  }

  func writeCopyData(_ row: ArraySlice<UInt8>) {
    out.writeMultipleIntegers(UInt8(ascii: "d"), UInt32(truncatingIfNeeded: row.count + 4))
    out.writeBytes(row)
  }

  static let noCopy = SQLError(.internalError, "COPY data outside a COPY")
}
