import Coding
import Keys

extension TabletDescriptor: Record {
  package static var blank: Self { Self(id: TabletID(0), table: nil, lower: [], upper: [], replicas: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "tablet")
    try coder.field(&id)
    try coder.field(&table)
    try coder.field(&lower)
    try coder.field(&upper)
    try coder.field(&replicas, minimumSize: 3)
    try coder.field(&founders)
    try coder.flags(known: 15)
    try coder.field(&parent, bit: 1)
    coder.flag(&hasAutomaticStart, bit: 2)
    let isSplitAutomatic = coder.has(bit: 4, if: split?.isAutomatic == true)
    coder.flag(&awaitsLink, bit: 8)
    try coder.optional(&split, blank: PlannedSplit(key: [], child: TabletID(0), isAutomatic: isSplitAutomatic)) {
      coder, split throws(CodingError) in
      try coder.field(&split.key)
      try coder.field(&split.child)
    }
  }
}

extension ReplicaDescriptor: Record {
  package static var blank: Self { Self(node: NodeID(0), replica: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&node)
    try coder.field(&replica)
    try coder.flags(known: 3)
    coder.flag(&isJoining, bit: 1)
    coder.flag(&isReader, bit: 2)
  }
}

extension NodeDescriptor: Record {
  package static var blank: Self {
    Self(
      id: NodeID(0), cloud: "", region: "", zone: "", rpcAddress: "", sqlAddress: "", httpAddress: "", incarnation: 0)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "node")
    try coder.field(&id)
    try coder.field(&cloud)
    try coder.field(&region)
    try coder.field(&zone)
    try coder.field(&rpcAddress)
    try coder.field(&sqlAddress)
    try coder.field(&httpAddress)
    try coder.fixed(&incarnation)
    try coder.fixed(&formerIncarnations)
    try coder.flags(known: 3)
    coder.flag(&isLeaving, bit: 1)
    if coder.has(bit: 2, if: readLeaseEpoch > 0) { try coder.field(&readLeaseEpoch) }
  }
}

extension TabletDescriptor {
  package var bounds: TabletSpan { TabletSpan(lower: lower, upper: upper) }
  /// The colocation group whose relations share it.
  package var group: GroupID? { GroupID(startOf: lower) }
}
