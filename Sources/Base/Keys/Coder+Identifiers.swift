import Coding

extension Coder {
  /// An id in its full width.
  package mutating func fixed(_ node: inout NodeID) throws(CodingError) {
    var number = node.rawValue
    try fixed(&number)
    node = NodeID(number)
  }

  /// An id in its full width. It is not renumbered.
  package mutating func fixed(_ table: inout TableID) throws(CodingError) {
    var number = table.rawValue
    try fixed(&number)
    table = TableID(number)
  }
}
