import Keys
import Synchronization

/// What higher modules have worked out about the relations of one catalog: one object of each class for a relation. None of them may
/// keep the catalog. A full cache begins anew.
package final class DerivedValues: Sendable {
  private struct Key: NumberHashed {
    var type: ObjectIdentifier
    var relation: TableID

    var hashedNumber: UInt64 { UInt64(UInt(bitPattern: type)) &+ relation.hashedNumber << 40 }
  }

  private let values = Mutex<[Key: any AnyObject & Sendable]>([:])

  private static let countMax = 4_000

  package func value<Value: AnyObject & Sendable>(for relation: TableID, derive: () -> Value?) -> Value? {
    if let known = known(ObjectIdentifier(Value.self), relation) { return unsafeDowncast(known, to: Value.self) }
    guard let made = derive() else { return nil }
    values.withLock { values in
      if values.count >= Self.countMax { values = [:] }
      values[Key(type: ObjectIdentifier(Value.self), relation: relation)] = made
    }
    return made
  }

  private func known(_ type: ObjectIdentifier, _ relation: TableID) -> (any AnyObject & Sendable)? {
    values.withLock { $0[Key(type: type, relation: relation)] }
  }
}
