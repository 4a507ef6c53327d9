extension SQLError {
  /// The cause of an error that was written without one, as earlier releases did. It follows from the texts of those releases.
  var causeInText: Cause? {
    let texts: [(state: SQLState, start: String, end: String, cause: Cause)] = [
      ("40001", "could not serialize access due to", "", .concurrentChange),
      ("40001", "tuple to be locked was already moved to another partition", "", .movedToOtherPartition),
      ("40001", "could not serialize access because rows in another region have changed", "", .snapshotMiss),
      ("40001", "another statement has changed an object that this one depends on", "", .staleChange),
      ("40001", "another session has changed the replication slot", "", .staleSlot),
      ("55000", "", "allowed skew", .clockSkew),
      ("23503", "update or delete", "", .stillReferenced),
      ("23514", "", "violates partition constraint", .outsidePartition),
      ("23514", "no partition of relation", "", .outsidePartition),
      ("0A000", "cached plan must not change result type", "", .changedResult),
      ("26000", "prepared statement ", "", .unknownStatement),
    ]
    return texts.first { state == $0.state && message.hasPrefix($0.start) && message.hasSuffix($0.end) }?.cause
  }
}
