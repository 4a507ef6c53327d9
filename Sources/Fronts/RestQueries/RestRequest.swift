import Values

/// A request to `/rest/v1`, taken apart into its shape and its values. Requests of one shape share a prepared statement.
package struct RestRequest: Sendable {
  package enum Method: Hashable, Sendable { case get, post, patch, delete }

  package var shape: Shape
  /// The shape refers to them by their places. The body, where there is one, is the first.
  package var values: [ArraySlice<UInt8>] = []
  /// The first row of the answer.
  package private(set) var offset = 0

  package static let embeddingDepthMax = 8
  package static let conditionDepthMax = 16
  /// Of selected columns, filters and orderings together.
  package static let partsMax = 2_000

  /// - Parameters:
  ///   - query: what follows the `?` of the address.
  ///   - range: the header of that name.
  package init(
    _ method: Method, _ target: Target, query: ArraySlice<UInt8>, range: String? = nil, body: [UInt8] = [],
    preferences: Preferences = Preferences()
  ) throws(RestError) {
    shape = Shape(method: method, target: target)
    shape.spelling.note(target.name.utf8)
    shape.counts = preferences.counts || preferences.affectedMax != nil
    shape.returnsRows = method == .get || target.isFunction || preferences.wantsRows
    let hasBody = method == .post || method == .patch
    if hasBody { values.append([]) }
    var reader = ClauseReader(values: values, takesArguments: target.isFunction && method == .get)
    for parameter in try QueryString.parameters(in: query) { try reader.read(parameter, into: &shape) }
    if method == .get, let range { try reader.limit(to: range) }
    offset = reader.finish(&shape)
    values = reader.values
    if target.isFunction, preferences.affectedMax != nil, shape.clauses.contains(where: \.isFilter) {
      // The filter would hide rows that the function has changed.
      throw .unsupported("max-affected with a filter on the rows of a function")
    }
    if hasBody {
      let payload = try Payload(body, for: shape, usesDefaults: preferences.usesDefaults)
      for name in payload.body.names + payload.body.optionalNames { shape.spelling.note(name.utf8) }
      shape.body = payload.body
      values[0] = payload.json
    }
    if method == .post, !target.isFunction { shape.resolution = preferences.resolution }
  }
}

package struct Target: Hashable, Sendable {
  package var schema: String
  package var name: String
  package var isFunction: Bool

  package init(schema: String, name: String, isFunction: Bool = false) {
    self.schema = schema
    self.name = name
    self.isFunction = isFunction
  }
}
