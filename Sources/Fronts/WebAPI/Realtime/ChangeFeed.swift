import Changes
import Executor
import Keys
import Runtime
import Schema
import Synchronization
import Transactions
import Values

/// Reads one stream of changes for all subscribers of a node, while there are any.
///
/// Subscribers that begin in the past share a second stream, until that has caught up with the first.
final class ChangeFeed: Sendable {
  struct Member: Sendable {
    var channel: RealtimeChannel
    /// It gets the transactions from this one on.
    var start: StreamPosition
  }

  private struct State {
    var current: [ObjectIdentifier: Member] = [:]
    var late: [ObjectIdentifier: Member] = [:]
    /// The first stream reads up to this time for the members that it had then. Nil while it does not run.
    var claimed: HybridTime?
    var isCatchingUp = false
    var isStopped = false

    func has(_ member: Member) -> Bool {
      current[ObjectIdentifier(member.channel)] != nil || late[ObjectIdentifier(member.channel)] != nil
    }
  }

  /// The publication whose tables have subscribers, under Supabase's name.
  static let publication = "supabase_realtime"

  private let services: APIServices
  private let visibility: Visibility
  private let state = Mutex(State())

  private static let pauseNanoseconds: UInt64 = 20_000_000
  /// After so long without a window, the subscribers have to try another node.
  private static let stallNanoseconds: UInt64 = 20_000_000_000
  private static let positionNanoseconds: UInt64 = 2_000_000_000
  private static let readingNanoseconds: UInt64 = 2_000_000_000
  private static let batchChangesMax = 256

  init(_ services: APIServices, _ visibility: Visibility) {
    self.services = services
    self.visibility = visibility
  }

  var subscriptionCount: Int { state.withLock { $0.current.count + $0.late.count } }

  /// Behind all transactions that have committed.
  func now() async throws(SQLError) -> StreamPosition {
    StreamPosition(after: try await services.node.gateway.timeForBackup())
  }

  /// - Returns: the position from which the channel gets changes.
  func add(_ channel: RealtimeChannel, now: StreamPosition) -> StreamPosition {
    state.withLock { state in
      let claimed = state.claimed ?? now.time
      if exchange(&state.claimed, with: claimed) == nil { services.queryLoop.spawn { await self.follow(from: now) } }
      let member = Member(channel: channel, start: channel.request.since ?? max(now, StreamPosition(after: claimed)))
      guard member.start < StreamPosition(after: claimed) else {
        state.current[ObjectIdentifier(channel)] = member
        return member.start
      }
      state.late[ObjectIdentifier(channel)] = member
      if !exchange(&state.isCatchingUp, with: true) { services.queryLoop.spawn { await self.catchUp() } }
      return member.start
    }
  }

  func remove(_ channel: RealtimeChannel) {
    state.withLock { state in
      state.current[ObjectIdentifier(channel)] = nil
      state.late[ObjectIdentifier(channel)] = nil
    }
  }

  func stop() async {
    state.withLock { $0.isStopped = true }
    await visibility.stop()
    while state.withLock({ $0.claimed != nil || $0.isCatchingUp }) {
      await services.queryLoop.sleep(nanoseconds: Self.pauseNanoseconds)
    }
  }

  // MARK: The two streams

  private func follow(from start: StreamPosition) async {
    var stream = stream(from: start)
    var readAt = services.now
    var toldAt = readAt
    var watch = CatalogWatch()
    while hasMembers() {
      var members = state.withLock { Array($0.current.values) }
      var isQuiet = false
      let next = services.now + Self.pauseNanoseconds
      do throws(SQLError) {
        let limit = try await services.node.gateway.timeForBackup()
        members = state.withLock { state in
          state.claimed = max(limit, state.claimed ?? limit)
          return Array(state.current.values)
        }
        isQuiet = try await !read(stream, through: limit, for: members)
        readAt = services.now
        if readAt - toldAt > Self.positionNanoseconds {
          toldAt = readAt
          report(stream.position, to: members, checksTables: watch.sees(changeIn: services.catalog))
        }
      } catch  where !error.mayPassInStream || services.now - readAt > Self.stallNanoseconds {
        fail(members, with: error)
        stream = self.stream(from: StreamPosition(after: state.withLock(\.claimed) ?? stream.time))
        readAt = services.now
      } catch {
        // The error may pass, so the next round reads the same stream again.
      }
      await services.queryLoop.sleep(nanoseconds: next - min(next, services.now))
      if isQuiet { await stream.awaitWrite() }
    }
  }

  /// - Parameter checksTables: whether to tell the members of a table that is gone, or not published any more.
  private func report(_ position: StreamPosition, to members: [Member], checksTables: Bool) {
    let published = checksTables ? try? PublishedTables(in: services.catalog) : nil
    Delivery.send(
      members.map { member in
        var delivery = Delivery(position: position)
        for binding in member.channel.request.bindings where published != nil {
          do throws(SQLError) { _ = try published?.table(of: binding) } catch {
            delivery.refusals.append((binding.id, error))
          }
        }
        return (member.channel, delivery)
      })
  }

  /// Without any, the first stream ends.
  private func hasMembers() -> Bool {
    state.withLock { state in
      if state.isStopped || state.current.isEmpty && state.late.isEmpty { state.claimed = nil }
      return state.claimed != nil
    }
  }

  private func catchUp() async {
    var known: ChangeStream?
    while let (members, limit) = lateMembers(), let start = members.map(\.start).min() {
      let stream = known.flatMap { $0.position == start ? $0 : nil } ?? stream(from: start)
      known = stream
      do throws(SQLError) { try await read(stream, through: limit, for: members, isLate: true) } catch {
        // History may be gone only for the earliest ones. The others get a stream of their own in the next round.
        let lost = members.filter { $0.start <= stream.position }
        fail(lost.isEmpty ? members : lost, with: error)
        known = nil
        continue
      }
      state.withLock { state in
        for member in members {
          state.late[ObjectIdentifier(member.channel)]?.start = max(member.start, StreamPosition(after: limit))
        }
      }
    }
  }

  /// Passes those that have caught up to the first stream.
  /// - Returns: the others, and the time that they have to reach; nil where there are none.
  private func lateMembers() -> ([Member], HybridTime)? {
    state.withLock { state in
      if let claimed = state.claimed, !state.isStopped {
        for (id, member) in state.late where member.start >= StreamPosition(after: claimed) {
          state.current[id] = state.late.removeValue(forKey: id)
        }
        if !state.late.isEmpty { return (Array(state.late.values), claimed) }
      }
      state.isCatchingUp = false
      return nil
    }
  }

  // MARK: Reading

  private func stream(from position: StreamPosition) -> ChangeStream {
    var order = ChangeStream.Order(
      database: services.databaseID, selection: .publications([Self.publication]), facts: services.facts)
    order.wantsSteps = false
    order.limits = services.sessionLimits.execution
    order.limits.memory = services.node.runtime.memory
    return ChangeStream(order, from: position, through: services.node.gateway, on: services.node.configuration.node)
  }

  /// - Parameter isLate: whether the members have begun in the past. They get time to read each batch, where a large transaction would
  ///   drop the slower ones.
  /// - Returns: whether there was any change.
  @discardableResult
  private func read(_ stream: ChangeStream, through limit: HybridTime, for members: [Member], isLate: Bool = false)
    async throws(SQLError) -> Bool
  {
    var members = members
    var batch: [LiveChange] = []
    var batchBytes = 0
    var hasChanged = false
    func flush() async {
      if batch.isEmpty { return }
      if hasChanged { members = state.withLock { state in members.filter(state.has) } }
      let deadline = services.now + Self.readingNanoseconds
      while isLate, services.now < deadline,
        members.contains(where: { $0.channel.outbox.unsentBytes > Limits.unsentBytes / 4 })
      {
        await services.queryLoop.sleep(nanoseconds: Self.pauseNanoseconds)
      }
      let changes = exchange(&batch, with: [])
      for part in isLate ? visibility.parts(ofLate: changes) : [changes] {
        let deliveries = await visibility.deliveries(of: part, to: members, isLate: isLate)
        for (channel, delivery) in deliveries where delivery.failure != nil { remove(channel) }
        Delivery.send(deliveries)
        if isLate { members = state.withLock { state in members.filter(state.has) } }
      }
      batchBytes = 0
      hasChanged = true
    }
    while stream.time < limit, !state.withLock(\.isStopped) {
      try await stream.advance(towards: limit) { event throws(SQLError) in
        guard case .change(let change, _, let transaction) = event, let row = LiveChange(change, in: transaction) else {
          return true
        }
        batch.append(row)
        batchBytes += row.sizeEstimate
        if batch.count >= Self.batchChangesMax || batchBytes > Limits.recordBytes { await flush() }
        return !state.withLock(\.isStopped)
      }
      await flush()
    }
    return hasChanged
  }

  private func fail(_ members: [Member], with error: SQLError) {
    for member in members { remove(member.channel) }
    Delivery.send(members.map { ($0.channel, Delivery(failure: error)) })
  }
}
