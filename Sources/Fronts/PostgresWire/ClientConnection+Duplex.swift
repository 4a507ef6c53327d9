import Sessions
import Values

extension ClientConnection: DuplexSink {
  package func duplexBegin() async throws(SQLError) {
    var effects: [ConnectionMachine.Effect] = []
    guard machine.copyBothBegan(effects: &effects) else { throw Self.noCopy }
    carryOutSending(effects)
  }

  package func send(_ messages: [[UInt8]]) async throws(SQLError) {
    for message in messages {
      writeCopyData(message[...])
      try await drain()
    }
    flush()
    if !socket.isWritable { try await waitUntilWritable() }
  }

  package func post(_ message: [UInt8]) {
    writeCopyData(message[...])
    flush()
  }

  package func received() throws(SQLError) -> (bytes: [UInt8], isDone: Bool) {
    var bytes: [UInt8] = []
    while machine.phase == .copyBoth, let message = arrivedMessage() {
      var effects: [ConnectionMachine.Effect] = []
      machine.received(message, effects: &effects)
      for effect in effects {
        if case .copyBytes(let more) = effect { bytes += more } else { carryOutSending([effect]) }
      }
    }
    // The last report of a client that leaves still counts.
    if isOver, bytes.isEmpty { throw Self.clientGone }
    return (bytes, machine.phase != .copyBoth)
  }
}
