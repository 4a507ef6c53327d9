/// Some of the transactions and statements that have used a tablet: those with the smallest hashes. Every tablet chooses by the same
/// hash, so two samples tell how many users the tablets share (Broder, "On the resemblance and containment of documents", 1997).
package struct UserSample: Hashable, Sendable {
  package static let countMax = 64

  /// Ascending.
  package private(set) var hashes: [UInt32] = []

  package init(hashes: [UInt32] = []) { self.hashes = Array(Set(hashes).sorted().prefix(Self.countMax)) }

  var isFull: Bool { hashes.count == Self.countMax }

  /// The sample has every user with a hash up to this one.
  fileprivate var limit: UInt32 { isFull ? hashes[Self.countMax - 1] : .max }

  /// - Parameter user: equal for all requests of a transaction or statement.
  package mutating func add(_ user: UInt64) {
    // The finalizer of SplitMix64.
    var mixed = (user ^ user >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    let hash = UInt32(truncatingIfNeeded: mixed ^ mixed >> 31)
    guard hash < limit else { return }
    let position = hashes.firstIndex { $0 >= hash } ?? hashes.count
    if position < hashes.count, hashes[position] == hash { return }
    if isFull { hashes.removeLast() }
    hashes.insert(hash, at: position)
  }
}

/// How much tablets are used together. It names them by their positions among the samples.
struct JointUse {
  /// A tablet is tied to another one that this part of its users needs, too.
  static let tiedShare = 0.1

  private let samples: [UserSample]
  /// For each two tablets, the sampled users that both have.
  private var common: [[Int]]

  init(_ samples: [UserSample]) {
    self.samples = samples
    common = Array(repeating: Array(repeating: 0, count: samples.count), count: samples.count)
    var used: [UInt32: [Int]] = [:]
    for (tablet, sample) in samples.enumerated() {
      for hash in sample.hashes { used[hash, default: []].append(tablet) }
    }
    for tablets in used.values {
      for one in tablets { for other in tablets { common[one][other] += 1 } }
    }
  }

  /// The part of a tablet's users that use another one, too.
  func share(of tablet: Int, using other: Int) -> Double {
    if common[tablet][other] == 0 { return 0 }
    let limit = samples[other].limit
    return Double(common[tablet][other]) / Double(samples[tablet].hashes.count { $0 <= limit })
  }

  /// The sets of tablets that ties connect, by their first members.
  var companies: [[Int]] {
    var (all, left): ([[Int]], [Int]) = ([], Array(samples.indices))
    while !left.isEmpty {
      var (company, next) = ([left.removeFirst()], 0)
      while next < company.count {
        let tied = left.filter { isTied(company[next], $0) }
        left.removeAll(where: tied.contains)
        company += tied
        next += 1
      }
      all.append(company)
    }
    return all
  }

  /// One common user may be chance.
  private func isTied(_ one: Int, _ other: Int) -> Bool {
    common[one][other] > 1 && max(share(of: one, using: other), share(of: other, using: one)) >= Self.tiedShare
  }
}
