import Keys
import Operations
import PlacementRules
import Runtime
import Schema

/// What a host measures for the balance by load ("Load" on the module's page).
struct HostLoad {
  var meter = LoopMeter()
  /// Of the tablets that were led here at the end of the last window.
  var tablets: [TabletID: TabletLoad] = [:]
  /// Of this window. Keys are sampled only while the event loop is overloaded.
  var samples: [TabletID: KeySample] = [:]
  /// The transactions that have used the tablets, in this period and in the one before. Periods go by the wall clock, so the samples of all nodes compare.
  var users: (period: UInt64, current: [TabletID: UserSample], last: [TabletID: UserSample]) = (0, [:], [:])
  /// Numbers the requests that are statements of their own.
  var loneRequests: UInt64 = 0
}

extension TabletHost {
  package var loopLoad: NodeLoad { load.meter.load }

  /// Of the last period. A query on this loop may have read tablets of other ones.
  var lastUsers: [TabletID: UserSample] { load.users.last }

  /// A request costs its event loop about this much at most. What a loop computes beyond that is the work of its sessions, which
  /// would not move with a leader.
  private static var requestNanosecondsMax: UInt64 { 2_000_000 }

  func measureLoop() {
    load.meter.measure(environment.processorTimes(), now: environment.runtime.clock.monotonicNanoseconds())
  }

  /// Ends a window of measurement.
  func measureLoad() {
    measureLoop()
    let (catalog, window) = (environment.catalog.current, environment.settings.windowNanoseconds)
    let led = replicas.values.filter { $0.leads && $0.id != .catalog }
    let total = max(1, led.reduce(0) { $0 + $1.origins.total })
    load.tablets = [:]
    for replica in led {
      let count = replica.origins.total
      var tablet = TabletLoad()
      tablet.requestsPerSecond = Int(UInt64(count) * 1_000_000_000 / window)
      tablet.busyPercent = min(
        loopLoad.busyPercent * count / total, Int(UInt64(count) * Self.requestNanosecondsMax * 100 / window))
      tablet.isOverloaded = load.meter.overloadedWindows >= 2
      tablet.regionalOrigin = replica.origins.mainRegion(in: catalog).first
      tablet.isRegional = tablet.regionalOrigin != nil
      tablet.mainOrigin = replica.origins.mainNode
      if let group = catalog.tablets[replica.id]?.group {
        tablet.splitKey = load.samples[replica.id]?.splitKey.map {
          HashBound.key(TabletSpan.hash(at: $0), in: group.storage(0))
        }
      } else if let sample = load.samples[replica.id], let key = sample.splitKey,
        let end = catalog.tablets[replica.id]?.upper,
        // The bound of a scan may lie between the versions of one row.
        let row = try? replica.store?.firstDocument(in: KeyRange(lower: key, upper: end)),
        let relation = catalog.relation(of: row)
      {
        tablet.splitKey = sample.bound(before: row, by: BoundChoice(for: relation, in: catalog))
      }
      load.tablets[replica.id] = tablet
    }
    load.samples = [:]
  }

  /// Comes with every tick.
  func turnUserSamples() {
    let period = environment.clock.latest().microseconds / max(1, environment.settings.windowNanoseconds / 1_000)
    if period != load.users.period { load.users = (period, [:], load.users.current) }
  }

  /// Notes a request for the measure of joint use.
  /// - Parameter user: the start of its transaction, or the snapshot of its statement; nil where it has neither.
  func noteUse(of tablets: some Sequence<TabletID>, by user: HybridTime?) {
    load.loneRequests &+= 1
    var name = user?.rawValue
    for tablet in tablets {
      // With the first tablet, as every loop counts from zero.
      let own = name ?? tablet.rawValue << 40 &+ load.loneRequests
      load.users.current[tablet, default: UserSample()].add(own)
      name = own
    }
  }

  func sample(_ request: ReadRequest) {
    noteUse(of: CollectionOfOne(request.tablet), by: request.transaction?.id.start ?? request.time)
    sample(request.read.selection, in: request.tablet, for: request.transaction?.id)
  }

  func sample(_ selection: KeySelection, in tablet: TabletID, for transaction: TransactionID?) {
    guard load.meter.overloadedWindows > 0 else { return }
    load.samples[tablet, default: KeySample()].add(transaction, isFirst: transaction == nil, tick: ticks) {
      KeyRange.sampled(selection)
    }
  }

  /// Comes right behind a call of a `HeldTablet`.
  func sample(callAt replica: TabletReplica, _ context: TransactionContext) {
    noteUse(of: CollectionOfOne(replica.id), by: context.id.start)
    guard load.meter.overloadedWindows > 0, let keys = replica.leader?.keysOfLastCall else { return }
    load.samples[replica.id, default: KeySample()].add(context.id, isFirst: context.epoch == nil, tick: ticks) {
      KeyRange.sampled(.points(keys))
    }
  }

  func sample(_ payload: MutateRequest.Payload, in tablet: TabletID, _ context: TransactionContext?) {
    noteUse(of: CollectionOfOne(tablet), by: context?.id.start)
    guard load.meter.overloadedWindows > 0 else { return }
    let catalog = environment.catalog
    load.samples[tablet, default: KeySample()].add(context?.id, isFirst: context?.epoch == nil, tick: ticks) {
      switch payload {
      case .rows(let mutation): KeyRange.sampled(mutation.keys(in: catalog.current))
      // The keys of a probe are values of other partitions, and must not become bounds.
      case .lock(let read, let locking): locking.probe == nil ? KeyRange.sampled(read.selection) : nil
      case .hold where payload.proxyLocks != nil: nil
      case .hold(let held): KeyRange.sampled(KeySelection.points(held.keys))
      case .documents, .entries, .run: nil
      }
    }
  }
}
