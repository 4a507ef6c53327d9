import Coding
import Keys

extension ByteReader {
  package mutating func readKeyRange() throws(CodingError) -> KeyRange { try read() }
  package mutating func readNodeDescriptor() throws(CodingError) -> NodeDescriptor { try read() }
  package mutating func readNodeNumber() throws(CodingError) -> NodeNumber { try read() }
  package mutating func readPendingTable() throws(CodingError) -> PendingTable { try read() }
  package mutating func readReplicationSlot() throws(CodingError) -> ReplicationSlot { try read() }
  package mutating func readRetiredRelation() throws(CodingError) -> RetiredRelation { try read() }
  package mutating func readSequencePosition() throws(CodingError) -> SequencePosition { try read() }
  package mutating func readStorageID() throws(CodingError) -> StorageID { try read() }
  package mutating func readTableDescriptor() throws(CodingError) -> TableDescriptor { try read() }
  package mutating func readTableID() throws(CodingError) -> TableID { try read() }
  package mutating func readTableStatistics() throws(CodingError) -> TableStatistics { try read() }
  package mutating func readTablespaceDescriptor() throws(CodingError) -> TablespaceDescriptor { try read() }
  package mutating func readTabletDescriptor() throws(CodingError) -> TabletDescriptor { try read() }
  package mutating func readTransactionID() throws(CodingError) -> TransactionID { try read() }
}
