import Coding
import Keys
import Operations
import PlacementRules
import Schema

extension ReplicaStatus: Record {
  package static var blank: Self {
    Self(
      tablet: TabletID(0), isLeader: false, leader: nil, term: 0, commitIndex: 0, appliedIndex: 0, matchIndexes: [:],
      sizeBytes: 0, copy: nil, load: TabletLoad())
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var leaderNumber = leader?.rawValue ?? 0
    try coder.field(&tablet)
    try coder.field(&isLeader)
    try coder.fixed(&leaderNumber)
    leader = leaderNumber == 0 ? nil : NodeID(leaderNumber)
    try coder.field(&term)
    try coder.field(&commitIndex)
    try coder.field(&appliedIndex)
    try coder.field(&sizeBytes)
    try coder.entries(&matchIndexes, blank: (NodeID(0), 0), minimumSize: 5) { coder, match throws(CodingError) in
      try coder.fixed(&match.key)
      try coder.field(&match.value)
    }
    try coder.field(&copy)
    try coder.field(&load)
  }
}
