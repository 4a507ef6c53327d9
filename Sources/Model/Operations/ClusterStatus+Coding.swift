import Coding
import Keys
import PlacementRules
import Schema

extension ClusterStatus: Record {
  package static var blank: Self { Self(nodes: [], tablets: [], cluster: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(OperationsFormat.version, of: "cluster status")
    try coder.field(&nodes)
    try coder.field(&tablets)
    try coder.field(&cluster)
  }
}

extension NodeStatus: Record {
  package static var blank: Self {
    Self(
      node: .blank, isLive: false, silentMicroseconds: 0, leaderCount: 0, replicaCount: 0, catalogVersion: 0,
      damagedCount: 0, load: .blank)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(OperationsFormat.version, of: "node status")
    try coder.field(&node)
    try coder.field(&isLive)
    try coder.field(&silentMicroseconds)
    try coder.field(&leaderCount)
    try coder.field(&replicaCount)
    try coder.field(&catalogVersion)
    try coder.field(&damagedCount)
    try coder.field(&load)
  }
}

extension TabletStatus: Record {
  package static var blank: Self {
    Self(tablet: .blank, leader: nil, term: 0, commitIndex: 0, matchIndexes: [:], sizeBytes: 0)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(OperationsFormat.version, of: "tablet status")
    try coder.field(&tablet)
    try coder.field(&leader)
    try coder.field(&term)
    try coder.field(&commitIndex)
    try coder.field(&matchIndexes)
    try coder.field(&sizeBytes)
    try coder.field(&load)
    try coder.field(&copies)
  }
}

extension NodeLoad: Record {
  package static var blank: Self { Self(machine: "", busyPercent: 0, idlePercent: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&machine)
    try coder.field(&busyPercent)
    try coder.field(&idlePercent)
  }
}

extension TabletLoad: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&requestsPerSecond)
    try coder.field(&busyPercent)
    try coder.field(&isOverloaded)
    try coder.field(&isRegional)
    try coder.optional(&mainOrigin, blank: NodeID(0)) { coder, node throws(CodingError) in try coder.fixed(&node) }
    try coder.field(&splitKey)
  }
}
