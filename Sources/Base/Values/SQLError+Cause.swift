extension SQLError {
  /// What code decides by where the state says too little. No code reads an error's text. Nodes send these numbers to each other.
  package enum Cause: UInt8, CaseIterable, Sendable {
    /// A function's `RAISE` has chosen the state, which then says nothing about the node or the session.
    case raised = 1
    /// Another transaction has changed what this one has read or wants to write.
    case concurrentChange = 2
    case movedToOtherPartition = 3
    case snapshotMiss = 4
    case staleChange = 5
    case staleSlot = 6
    case positionMoved = 7
    case anotherHistory = 8
    /// A read time lies further ahead of a node's clock than the allowed skew.
    case clockSkew = 9
    /// A foreign key still refers to a key that goes away. The detail quotes the referenced table.
    case stillReferenced = 10
    /// A row lies outside the bounds of its partition, or of all partitions.
    case outsidePartition = 11
    case valuesTooLarge = 12
    case changedResult = 13
    /// No prepared statement has the name.
    case unknownStatement = 14
    /// A value cannot be assigned to a column of that type.
    case assignedType = 15
    /// The statement names `ctid`, and was bound without the addresses of rows.
    case needsAddresses = 16
    /// The query would be right if it was grouped: a subquery has an aggregate of its rows.
    case needsGroups = 17
    /// No backup has the data of the time that a restore asks for.
    case uncoveredTime = 18
    /// A cluster lacks the versions since a failover, which a rewind needs.
    case lacksHistory = 19
    /// The statement needs a region that does not answer. Another node would do no better.
    case lostRegion = 20
    /// A statement has named a version of a table, or a tablet, that is no longer the current one.
    case changedTable = 21
    /// A tablet's leader does not know the transaction any more.
    case lostLocks = 22
  }

  package func with(_ cause: Cause?) -> SQLError {
    var error = self
    error.cause = cause
    return error
  }
}
