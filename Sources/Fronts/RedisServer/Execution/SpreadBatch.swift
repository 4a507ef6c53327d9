import Keys
import Schema
import Values

/// A batch whose requests are for several tablets, cut into parts. It is pure.
///
/// Each part has its jobs in the order of the batch, and a job's requests in the order of the job. Requests of different parts share
/// no key. So the parts together have the effect of the batch, in whatever order they run.
struct SpreadBatch: Sendable {
  struct Part: Sendable {
    /// That of its first request.
    let tablet: TabletID
    fileprivate let firstKey: Bytes
    fileprivate var jobs: [ArraySlice<Request>] = []
    /// For each of these jobs, its place in the whole batch.
    fileprivate var owners: [Int] = []

    var batch: LeaderBatch { LeaderBatch(jobs: jobs) }
  }

  /// In key order, if each has one tablet.
  private(set) var parts: [Part] = []
  /// For each request of each job, the place of its part.
  private var places: [[Int]] = []

  /// - Parameter target: says which tablets share a part.
  /// - Precondition: each request has a key.
  init(
    _ batch: LeaderBatch, in table: KeyTable, _ tablets: TabletMap, by target: (TabletID) -> some Hashable
  ) throws {
    var byTablet: [TabletID: Int] = [:]
    var targets: [AnyHashable] = []
    var found: [Part] = []
    for (owner, job) in batch.jobs.enumerated() {
      places.append(
        try job.map { request in
          let key = try table.documentKey(of: request.firstKey ?? [])
          guard let tablet = tablets.tablet(of: key) else {
            throw SQLError(.serializationFailure, "the table has moved")
          }
          let place = byTablet[tablet] ?? targets.firstIndex(of: target(tablet)) ?? found.count
          byTablet[tablet] = place
          if place == found.count {
            found.append(Part(tablet: tablet, firstKey: key))
            targets.append(target(tablet))
          }
          if found[place].owners.last != owner {
            found[place].owners.append(owner)
            found[place].jobs.append([])
          }
          found[place].jobs[found[place].jobs.count - 1].append(request)
          return place
        })
    }
    let order = found.indices.sorted { KeyRange.isLess(found[$0].firstKey, found[$1].firstKey) }
    let ranks = order.indices.sorted { order[$0] < order[$1] }
    parts = order.map { found[$0] }
    places = places.map { $0.map { ranks[$0] } }
  }

  /// For each job, the replies up to its first request that has not run. Only reads may have run behind that one.
  /// - Parameter outcomes: of the jobs of each part.
  func merged(_ outcomes: [[Outcome]]) -> [Outcome] {
    var next = [Int](repeating: 0, count: parts.count)
    return places.map { own in
      var whole = Outcome()
      var taken = [Int](repeating: 0, count: parts.count)
      whole.replies.reserveCapacity(own.count)
      for place in own {
        let replies = outcomes[place][next[place]].replies
        guard taken[place] < replies.count else {
          if outcomes[place][next[place]].stop == .busy { whole.stop = .busy }
          break
        }
        whole.replies.append(replies[taken[place]])
        taken[place] += 1
      }
      for place in Set(own).sorted() {
        let outcome = outcomes[place][next[place]]
        whole.readyKeys += outcome.readyKeys
        whole.sightings += outcome.sightings
        whole.tally.add(outcome.tally)
        next[place] += 1
      }
      return whole
    }
  }
}
