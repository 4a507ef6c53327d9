/// All of a request that decides its SQL. An `Int` in it is the place of one of the request's values.
package struct Shape: Hashable, Sendable {
  /// What the body has. Its JSON is the first value.
  struct Body: Hashable, Sendable {
    enum Form: Hashable, Sendable {
      case object
      /// An array of objects; for a function, of one.
      case list
      /// What a function can only take as a whole.
      case other
    }

    var form: Form
    var names: [String] = []
    /// With `missing=default`, those of the names that only some objects have.
    var optionalNames: [String] = []
  }

  /// An argument of a function in the address. A name may come several times.
  struct Argument: Hashable, Sendable {
    var name: String
    var value: Int
    /// All its values as an array, for a variadic parameter.
    var list: Int
  }

  package var method: RestRequest.Method
  package var target: Target
  var selection: [Selected] = [.all]
  var clauses: [Clause] = []
  var arguments: [Argument] = []
  /// The parameter `columns`.
  var columns: [String]?
  var body: Body?
  var conflictColumns: [String]?
  var resolution: Preferences.Resolution?
  var counts = false
  var returnsRows = true
  var spelling = ExactName()

  init(method: RestRequest.Method, target: Target) {
    self.method = method
    self.target = target
  }
}

/// Tells names apart that Swift takes for equal and SQL does not, such as the two spellings of `é`.
struct ExactName: Hashable, Sendable {
  /// Each text that is not ASCII, with its number among all texts.
  private var texts: [Int: [UInt8]] = [:]
  private var count = 0

  mutating func note(_ text: some Collection<UInt8>) {
    count += 1
    if text.contains(where: { $0 >= 0x80 }) { texts[count] = Array(text) }
  }
}

/// A column, or a part of its JSON.
struct SelectedField: Hashable, Sendable {
  struct Step: Hashable, Sendable {
    /// `->>` and not `->`.
    var yieldsText: Bool
    var key: String
    var isIndex: Bool
  }

  var name: String
  var path: [Step] = []

  /// What an answer calls it.
  var label: String { path.last { !$0.isIndex }?.key ?? name }
}

/// An element of `select`.
enum Selected: Hashable, Sendable {
  struct Value: Hashable, Sendable {
    var alias: String?
    /// Nil for `count()`.
    var field: SelectedField?
    var cast: String?
    var aggregate: Aggregate?
    var aggregateCast: String?
  }

  struct Embedding: Hashable, Sendable {
    var alias: String?
    var name: String
    var hint: String?
    var isInner = false
    /// Whether its columns go into the object around it.
    var isSpread = false
    var selection: [Selected] = []
  }

  enum Aggregate: String { case count, sum, avg, min, max }

  case all
  case value(Value)
  case embedding(Embedding)
}

/// A parameter that applies to the rows of the target, or to those of an embedding.
struct Clause: Hashable, Sendable {
  enum Kind: Hashable, Sendable {
    case filter(Condition)
    case order([Ordering])
    case limit(Int)
    case offset(Int)
  }

  /// The embeddings that lead to these rows.
  var path: [String]
  var kind: Kind

  var isFilter: Bool { if case .filter = kind { true } else { false } }
}

indirect enum Condition: Hashable, Sendable {
  case test(SelectedField, Test)
  case not(Condition)
  case all([Condition])
  case any([Condition])
}

enum Test: Hashable, Sendable {
  /// With SQL's operator, and `ANY` or `ALL`.
  case compare(String, quantifier: String?, Int)
  /// With SQL's words behind `IS`.
  case `is`(String)
  /// With the function that makes the query.
  case search(String, configuration: Int?, Int)
}

struct Ordering: Hashable, Sendable {
  /// Set where the field is of an embedded row.
  var embedding: String?
  var field: SelectedField
  var isDescending = false
  var hasNullsFirst: Bool?
}
