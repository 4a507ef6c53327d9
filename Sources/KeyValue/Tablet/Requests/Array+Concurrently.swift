extension Array where Element: Sendable {
  /// Runs the work for all elements at the same time. A single one needs no task of its own.
  /// - Returns: the results, in the order of the elements.
  package func mapConcurrently<Value: Sendable>(_ work: @escaping @Sendable (Element) async -> Value) async -> [Value] {
    if count == 1 { return [await work(self[0])] }
    return await withTaskGroup(of: (Int, Value).self) { group in
      for (place, element) in enumerated() { group.addTask { (place, await work(element)) } }
      var results = [Value?](repeating: nil, count: count)
      for await (place, result) in group { results[place] = .some(result) }
      return results.compactMap { $0 }
    }
  }
}
