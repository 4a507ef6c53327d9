import Expressions
import Values

/// What an entry of an inverted index has beside the key of its row.
package struct Posting: Sendable {
  package var term: IndexTerm
  /// Set if its method has payloads.
  package var payload: [UInt8]?

  package init(term: IndexTerm, payload: [UInt8]? = nil) { (self.term, self.payload) = (term, payload) }
}

/// What one kind of inverted index knows: which entries a row has, and which entries a query has to read. It neither reads nor writes.
/// Transactions, builds, tablets, backups and checks are the same for all kinds.
package protocol AccessMethod: Sendable {
  /// Whether entries have a value behind their keys.
  var hasPayloads: Bool { get }

  /// In the order of their terms, each term once. They depend on nothing but the arguments, in every release and on every processor.
  /// - Parameter keys: the values of the index's keys.
  func postings(of keys: Row, by model: (any IndexModel)?) throws(SQLError) -> [Posting]

  /// The operators of conditions that it serves, with this key on their left.
  func operators(ofKey number: Int) -> [String]

  /// The rows for which `key operator value` can be true.
  func query(ofKey number: Int, _ name: String, _ value: Datum, as type: SQLType, _ settings: SearchSettings)
    throws(SQLError) -> TermQuery
}

/// A method of one key that finds the rows nearest to a value. It may learn a model from the rows, and has to work without one.
package protocol NearestMethod: AccessMethod {
  /// The operator of the distance.
  var orderingOperator: String { get }

  /// Nil where the value has no distance to the rows that have entries.
  /// - Parameter setting: gives the value of a setting of the session.
  func ranking(near value: Datum, by model: (any IndexModel)?, setting: (String) -> String?) -> (any Ranking)?

  func trainer(memoryBytesMax: Int) -> any ModelTrainer

  /// - Throws: XX001 for bytes that no trainer of this method has made.
  func model(from bytes: [UInt8]) throws(SQLError) -> any IndexModel

  /// Whether the rows differ so much from those of the training that a new model is worth a new build.
  /// - Parameter payloads: of a sample of the entries.
  func isOutdated(_ model: (any IndexModel)?, entryCount: Int, payloads: [[UInt8]]) -> Bool
}

/// What a method has learned. It does not change while an entry depends on it (`IndexModels`).
package protocol IndexModel: AnyObject, Sendable {}

package protocol ModelTrainer: AnyObject {
  /// Takes the key of each row.
  func add(_ value: Datum)

  /// Computes for some milliseconds.
  /// - Returns: whether there is more to do.
  func step() -> Bool

  /// After the last step; nil where the rows were too few.
  var model: [UInt8]? { get }
}

/// The entries of an index as one query sees them.
package protocol Ranking: Sendable {
  /// All terms that entries can have.
  var termCount: Int { get }

  /// How many terms have nearly all of so many nearest rows.
  func termCount(forRows count: Double) -> Int

  /// The most promising terms.
  func terms(first count: Int) -> [TermRange]

  /// A `double precision` that tablets order entries by.
  func score(of payload: Expression) -> Expression

  /// What the distance of an entry's row is at least, with rare exceptions. It rises with the score.
  func distance(atLeastFor score: Double) -> Double

  /// Where that bound is too low to end a search: how many rows are worth a look for each that is wanted.
  var candidatesPerRow: Int? { get }

  /// The terms of the rows whose distance is NaN; nil where such rows may exist without an entry.
  var termsWithoutDistance: [TermRange]? { get }
}

/// Returns the method of the module `VectorIndex`. The linker joins the two, as it does for `Functions`.
@_silgen_name("apus_linked_vector_method")
func linkedVectorMethod(_ method: IndexMethod, _ type: SQLType) -> (any NearestMethod)?

extension IndexDescriptor {
  /// Nil for an ordered index.
  package var access: (any AccessMethod)? {
    guard let method, method.isInverted else { return nil }
    return nearest ?? TermMethod(index: self, keys: method.keys)
  }

  package var nearest: (any NearestMethod)? {
    guard let method, method.keys.first?.terms == .neighbours, let key = keys.last else { return nil }
    return linkedVectorMethod(method, key.expression.type)
  }
}
