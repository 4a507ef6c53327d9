import Batches
import Values

/// Numbers the distinct keys that rows have in some columns: 0, 1, 2, … in the order in which they were first met.
///
/// Joins and groupings both stand on it. Each value of a key becomes one word (`KeyWords`), and `WordIndex` numbers the words.
package struct KeyIndex: Sendable {
  /// What a NULL in a key means.
  package enum NullRule: Sendable {
    /// It is equal to other NULLs (GROUP BY, DISTINCT).
    case isValue
    /// It is equal to nothing (joins): the row gets no number.
    case matchesNothing
  }

  private let nulls: NullRule
  private var columns: [KeyWords]
  /// From the first NULL on, a key has further words, with a bit for each column.
  private var index: WordIndex

  package init(types: [TypeKind], nulls: NullRule) {
    self.nulls = nulls
    columns = types.map { KeyWords($0) }
    index = WordIndex(width: max(1, types.count))
  }

  package var count: Int { index.count }

  /// Bytes held, roughly.
  package var memoryEstimate: Int { columns.reduce(index.memoryEstimate) { $0 + $1.memoryEstimate } }

  /// The number of each row's key; -1 for a key without one.
  package func numbers(of values: [Column], rowCount: Int) -> [Int32] {
    let words = zip(columns, values).map { $0.words(of: $1) }
    return Self.numbers(words, values.map(\.nulls), rowCount, width: index.width, index.numbers)
  }

  /// The number of each row's key; keys that are new get one. -1 where a NULL matches nothing.
  package mutating func insert(_ values: [Column], rowCount: Int) -> [Int32] {
    let words = values.indices.map { columns[$0].insert(values[$0]) }
    let missing = values.map(\.nulls)
    if nulls == .isValue, index.width == columns.count, missing.contains(where: { !$0.isEmpty }) {
      index.widen(to: columns.count + (columns.count + 63) / 64)
    }
    return Self.numbers(words, missing, rowCount, width: index.width) { index.insert($0) }
  }

  /// Puts the words of each row together, and has them numbered. A row with a NULL is left out where keys have no word for that.
  private static func numbers(
    _ columns: [[Int64]], _ nulls: [Nulls], _ rowCount: Int, width: Int, _ number: ([Int64]) -> [Int32]
  ) -> [Int32] {
    let anyNull = nulls.reduce(Nulls()) { $0.union($1) }
    if width == columns.count, !anyNull.isEmpty {
      let rows = anyNull.otherRows(of: rowCount)
      var all = [Int32](repeating: -1, count: rowCount)
      let some = numbers(columns.map { $0.taking(rows) }, [], rows.count, width: width, number)
      for (row, number) in zip(rows, some) { all[Int(row)] = number }
      return all
    }
    if width == 1, columns.count == 1 { return number(columns[0]) }
    var words = [Int64](repeating: 0, count: rowCount * width)
    words.withUnsafeMutableBufferPointer { words in
      for (place, column) in columns.enumerated() {
        for row in 0..<rowCount { words[row &* width &+ place] = column[row] }
      }
      for (place, missing) in nulls.enumerated() where !missing.isEmpty {
        for row in 0..<rowCount where missing[row] {
          words[row * width + place] = 0
          words[row * width + columns.count + place / 64] |= 1 &<< Int64(place % 64)
        }
      }
    }
    return number(words)
  }
}

/// Makes one word of each value of a key's column. Equal values, and only those, have the same word. That of a NULL is arbitrary.
private struct KeyWords: Sendable {
  private let type: TypeKind
  /// Whether its values are their own words.
  private let isIntegral: Bool
  /// Set where texts are equal by their bytes.
  private var texts: TextIndex?
  /// The words of all other values.
  private var others: [GroupKey: Int64] = [:]

  init(_ type: TypeKind) {
    self.type = type
    isIntegral = [.boolean, .int2, .int4, .int8, .oid, .date, .time, .timestamp, .timestampTZ].contains(
      type.representation)
    if type.representation == .text, !type.equatesOtherBytes { texts = TextIndex(ignoresPadding: type == .char) }
  }

  var memoryEstimate: Int { (texts?.memoryEstimate ?? 0) + others.count * 112 }

  /// A value that was never inserted gets a word that no key has.
  func words(of column: Column) -> [Int64] {
    let column = asUsual(column)
    if case .texts(let values, _) = column, let texts { return texts.numbers(of: values) }
    return Self.words(of: column, type, isIntegral) { others[$0] ?? .min }
  }

  mutating func insert(_ column: Column) -> [Int64] {
    let column = asUsual(column)
    if case .texts(let values, _) = column, let numbers = texts?.insert(values) { return numbers }
    return Self.words(of: column, type, isIntegral) { key in
      if let word = others[key] { return word }
      let word = Int64.min + 1 + Int64(others.count)
      others[key] = word
      return word
    }
  }

  /// Integers and texts that have come as single values, in a column of their own form.
  private func asUsual(_ column: Column) -> Column {
    guard case .values(let values) = column, isIntegral || texts != nil else { return column }
    var builder = ColumnBuilder(type)
    for value in values { builder.append(value) }
    return builder.finish()
  }

  private static func words(of column: Column, _ type: TypeKind, _ isIntegral: Bool, _ word: (GroupKey) -> Int64)
    -> [Int64]
  {
    if isIntegral, case .integers(let values, _) = column { return values }
    let (values, places) = column.different.map { ($0.values, Optional($0.places)) } ?? (column, nil)
    let words = (0..<values.count).map { word(GroupKey([values.datum($0, as: type).groupable(as: type)])) }
    return places.map { words.taking($0) } ?? words
  }
}
