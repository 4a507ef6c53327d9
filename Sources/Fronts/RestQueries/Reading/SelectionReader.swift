/// Reads the parameters `select` and `order`.
enum SelectionReader {
  static func selection(_ text: ArraySlice<UInt8>) throws(RestError) -> [Selected] {
    if text.isEmpty { return [.all] }
    var scanner = ParameterScanner(text, of: "select parameter")
    let all = try scanner.list { scanner throws(RestError) in try selected(&scanner, depth: 0) }
    try scanner.expectEnd()
    return all
  }

  private static func selected(_ scanner: inout ParameterScanner, depth: Int) throws(RestError) -> Selected {
    scanner.skipBlanks()
    if scanner.take("*") { return .all }
    let isSpread = scanner.take("...")
    var name = try scanner.name()
    var alias: String?
    if !isSpread, !scanner.sees("::"), scanner.take(":") {
      alias = name
      name = try scanner.name()
    }
    if name == "count", !isSpread, scanner.take("()") {
      return .value(Selected.Value(alias: alias, aggregate: .count, aggregateCast: try cast(&scanner)))
    }
    if isSpread || scanner.sees("(") || scanner.sees("!") {
      var embedding = Selected.Embedding(alias: alias, name: name, isSpread: isSpread)
      try read(&embedding, &scanner, depth: depth + 1)
      return .embedding(embedding)
    }
    var value = Selected.Value(alias: alias, field: try scanner.field(named: name), cast: try cast(&scanner))
    if scanner.take(".") {
      value.aggregate = Selected.Aggregate(rawValue: try scanner.name())
      guard value.aggregate != nil else { throw scanner.failure(expecting: "count, sum, avg, min or max") }
      try scanner.expect("()")
      value.aggregateCast = try cast(&scanner)
    }
    return .value(value)
  }

  private static func read(_ embedding: inout Selected.Embedding, _ scanner: inout ParameterScanner, depth: Int)
    throws(RestError)
  {
    guard depth <= RestRequest.embeddingDepthMax else {
      throw .limit("embeddings are nested more than \(RestRequest.embeddingDepthMax) deep")
    }
    while scanner.take("!") {
      switch try scanner.name() {
      case "inner": embedding.isInner = true
      case "left": embedding.isInner = false
      case let hint:
        guard embedding.hint == nil else { throw scanner.failure(expecting: "only one hint") }
        embedding.hint = hint
      }
    }
    try scanner.expect("(")
    scanner.skipBlanks()
    if scanner.take(")") { return }
    embedding.selection = try scanner.list { scanner throws(RestError) in try selected(&scanner, depth: depth) }
    try scanner.expect(")")
  }

  private static func cast(_ scanner: inout ParameterScanner) throws(RestError) -> String? {
    scanner.take("::") ? try scanner.name() : nil
  }

  static func orderings(_ text: ArraySlice<UInt8>) throws(RestError) -> [Ordering] {
    var scanner = ParameterScanner(text, of: "order")
    let all = try scanner.list { scanner throws(RestError) in
      var ordering = Ordering(field: try scanner.field())
      if ordering.field.path.isEmpty, scanner.take("(") {
        ordering = Ordering(embedding: ordering.field.name, field: try scanner.field())
        try scanner.expect(")")
      }
      ordering.isDescending = !scanner.take(".asc") && scanner.take(".desc")
      ordering.hasNullsFirst = scanner.take(".nullsfirst") ? true : scanner.take(".nullslast") ? false : nil
      return ordering
    }
    try scanner.expectEnd()
    return all
  }

  static func names(_ text: ArraySlice<UInt8>) throws(RestError) -> [String] {
    var scanner = ParameterScanner(text, of: "list of columns")
    let all = try scanner.list { scanner throws(RestError) in try scanner.name() }
    try scanner.expectEnd()
    return all
  }
}
