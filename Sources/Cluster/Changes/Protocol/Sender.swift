import Executor
import Keys
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Synchronization
import Transactions
import Values

/// Streams a slot to a client (`START_REPLICATION`). One task reads and sends changes. Another one hears the client and keeps the
/// connection alive, also while a large transaction is being sorted. A third one stores what the client has confirmed.
final class Sender: Sendable {
  private struct State {
    /// `sent` lies behind all transactions that have left whole.
    var progress = ReplicationSlot.Progress()
    var flushed: StreamPosition
    /// The end of the last transaction that has left, or the beginning of the stream.
    var lastEnd = StreamPosition(0)
    /// When the last change left, or the stream began, in monotonic nanoseconds.
    var activeAt: UInt64
  }

  private let slot: ReplicationSlot
  private let options: [PluginOption]
  private let service: ChangeService
  private let caller: ReplicationCaller
  private let sink: any DuplexSink
  private let state: Mutex<State>

  private static let millisecond: UInt64 = 1_000_000
  /// The pause between two windows grows from the first to the second while the tablets have only writes of other tables.
  private static let pauses = (shortest: 40 * millisecond, longest: 160 * millisecond)
  /// Each record of the position is a write on all nodes. A stream that has been idle for this time makes one as often.
  private static let idleSaveInterval = 5_000 * millisecond
  private static let batchBytes = 64 << 10

  /// - Parameter slot: owned by the caller's session.
  init(
    of slot: ReplicationSlot, from start: StreamPosition, _ options: [PluginOption], _ service: ChangeService,
    _ caller: ReplicationCaller, _ sink: any DuplexSink
  ) {
    (self.slot, self.options, self.service, self.caller, self.sink) = (slot, options, service, caller, sink)
    var state = State(flushed: slot.confirmed, activeAt: service.runtime.clock.monotonicNanoseconds())
    state.progress.sent = max(start, slot.confirmed)
    state.lastEnd = state.progress.sent
    self.state = Mutex(state)
  }

  /// Returns when the client ends the stream.
  func run() async throws(SQLError) {
    var reason: SQLError?
    do throws(SQLError) {
      _ = try OutputPlugins.make(slot.plugin, options, settings: caller.settings)
      try await sink.duplexBegin()
      reason = await withTaskGroup(of: SQLError?.self) { group in
        for duty in Duty.allCases { group.addTask { await self.failure(of: duty) } }
        defer { group.cancelAll() }
        return await group.next() ?? nil
      }
    } catch { reason = error }
    // The statement's task may be cancelled by now.
    await caller.loop.spawn { try? await self.save(isLast: true) }.value
    if let reason { throw reason }
    try await sink.copyOutEnd()
  }

  private enum Duty: CaseIterable { case listen, store, send }

  private func failure(of duty: Duty) async -> SQLError? {
    do throws(SQLError) {
      switch duty {
      case .listen: try await listen()
      case .store: try await store()
      case .send: try await caller.queryLoop.compute { () throws(SQLError) in try await self.send() }
      }
    } catch { return error }
    return nil
  }

  private var now: UInt64 { service.runtime.clock.monotonicNanoseconds() }

  private func pause(_ nanoseconds: UInt64) async throws(SQLError) {
    guard await caller.loop.sleep(nanoseconds: nanoseconds) else { throw RunningStatement.Reason.userRequest.error }
  }

  private func header(_ kind: Unicode.Scalar, _ positions: [StreamPosition]) -> [UInt8] {
    var bytes = [UInt8(ascii: kind)]
    for position in positions { bytes.append(network: position.rawValue) }
    bytes.append(network: Int64(service.runtime.clock.wallMicroseconds()) - SystemTime.epochMicroseconds)
    return bytes
  }

  // MARK: Changes

  private func send() async throws(SQLError) {
    var plugin = try OutputPlugins.make(slot.plugin, options, settings: caller.settings)
    let stream = service.stream(of: slot, from: state.withLock(\.progress.sent), plugin, for: caller)
    var (batch, byteCount, rest): ([[UInt8]], Int, UInt64) = ([], 0, Self.pauses.shortest)
    var lastEnd = state.withLock(\.lastEnd)
    func flush() async throws(SQLError) {
      if !batch.isEmpty {
        try await sink.send(batch)
        state.withLock { state in
          state.activeAt = now
          state.lastEnd = lastEnd
        }
      }
      (batch, byteCount) = ([], 0)
      state.withLock { $0.progress.sent = max($0.progress.sent, stream.position) }
    }
    while true {
      rest = min(2 * rest, Self.pauses.longest)
      do throws(SQLError) {
        let limit = try await service.gateway.timeForBackup()
        try await service.read(stream, of: slot, through: limit) { event throws(SQLError) in
          let messages = event.isHidden ? [] : try plugin.messages(of: event)
          for (place, message) in messages.enumerated() {
            let position = place == messages.count - 1 ? event.position : StreamPosition(0)
            batch.append(header("w", [position, position]) + message)
            byteCount += message.count
          }
          if case .commit(let transaction) = event { lastEnd = transaction.end }
          rest = Self.pauses.shortest
          if byteCount >= Self.batchBytes { try await flush() }
          return true
        }
      } catch {
        // Where this node is cut off, the client has to go to another one.
        guard error.mayPassInStream, service.gateway.catalogIsCurrent else {
          if !batch.isEmpty { try await sink.send(batch) }
          throw error
        }
      }
      try await flush()
      try await pause(rest)
      if rest > Self.pauses.shortest { await stream.awaitWrite() }
    }
  }

  // MARK: The client

  private func listen() async throws(SQLError) {
    let timeout =
      UInt64(
        max(0, (try? caller.settings.value("wal_sender_timeout")).map { SettingParser.base($0, .milliseconds) } ?? 0))
      * Self.millisecond
    var (input, heard, told, hasAsked): (ArraySlice<UInt8>, UInt64, UInt64, Bool) = ([], now, 0, false)
    while true {
      let (bytes, isDone) = try await sink.received()
      if !bytes.isEmpty { (heard, hasAsked) = (now, false) }
      input += bytes
      let isAsked = try takeReports(from: &input)
      if isDone { return }
      guard timeout == 0 || now - heard < timeout else {
        throw SQLError(.adminShutdown, "terminating walsender process due to replication timeout")
      }
      let asks = timeout > 0 && !hasAsked && now - heard > timeout / 2
      if isAsked || asks || now - told >= 1_000 * Self.millisecond {
        let known = state.withLock { $0 }
        let position = max(known.lastEnd, service.positions.recorded(through: known.progress.sent))
        await sink.post(header("k", [position]) + [asks ? 1 : 0])
        (told, hasAsked) = (now, hasAsked || asks)
      }
      try await pause(200 * Self.millisecond)
    }
  }

  /// - Returns: whether the client wants an answer.
  private func takeReports(from input: inout ArraySlice<UInt8>) throws(SQLError) -> Bool {
    var isAsked = false
    while let kind = input.first {
      // A status update, or the feedback of a hot standby, which has no meaning for a logical slot.
      guard let count = [UInt8(ascii: "r"): 34, UInt8(ascii: "h"): 25][kind] else {
        throw SQLError(.protocolViolation, "unexpected message type \"\(Unicode.Scalar(kind))\"")
      }
      guard input.count >= count else { break }
      let report = Array(input.prefix(count))
      input = input.dropFirst(count)
      guard kind == UInt8(ascii: "r") else { continue }
      let positions = [1, 9, 17].map { StreamPosition(report[$0..<$0 + 8].reduce(UInt64(0)) { $0 << 8 | UInt64($1) }) }
      state.withLock { state in
        (state.progress.written, state.progress.applied) = (positions[0], positions[2])
        state.flushed = max(state.flushed, positions[1])
      }
      isAsked = isAsked || report[33] != 0
    }
    return isAsked
  }

  // MARK: The slot

  private func store() async throws(SQLError) {
    var savedAt = now
    while true {
      try await pause(1_000 * Self.millisecond)
      // Keepalives tell only recorded positions.
      let sent = state.withLock(\.progress.sent)
      if service.positions.recorded(through: sent) < sent { _ = try? await service.positions.now() }
      let activeAt = state.withLock(\.activeAt)
      guard now - activeAt < Self.idleSaveInterval || now - savedAt >= Self.idleSaveInterval else { continue }
      savedAt = now
      do throws(SQLError) { try await save(isLast: false) } catch  where error.mayPassInStream {}
    }
  }

  /// - Throws: 55006 where another session has taken the slot, 55000 where it is lost.
  private func save(isLast: Bool) async throws(SQLError) {
    let (progress, flushed) = state.withLock { ($0.progress, $0.flushed) }
    try await service.slots.change(slot.name) { [owner = slot.owner] slot throws(SQLError) in
      guard slot.owner == owner else {
        throw SQLError("55006", "replication slot \"\(slot.name)\" was taken by another session")
      }
      if !isLast { try slot.requireValid() }
      // A client cannot confirm what it has not got.
      slot.confirmed = max(slot.confirmed, min(flushed, progress.sent))
      slot.progress = isLast ? nil : progress
      if isLast, !slot.isTemporary { slot.owner = nil }
    }
  }
}
