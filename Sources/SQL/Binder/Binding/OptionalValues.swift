import Syntax

/// `INSERT … SELECT pg_catalog.apus_or_default(is_given, value)` stores the column's default in the rows where `is_given` is false.
///
/// SQL has `DEFAULT` only in `VALUES`, whose text grows with the rows. The call has to be a whole item of the query.
struct OptionalValues {
  /// With the values in the place of the calls, and their conditions behind all items.
  private(set) var query: SelectSyntax
  /// Those of the calls among the items.
  private(set) var places: [Int] = []

  init(in given: SelectSyntax) {
    query = given
    // A star would move the items behind it.
    if given.items.contains(where: \.value.isStar) { return }
    for (place, item) in given.items.enumerated() {
      guard case .call(let call) = item.value, call.name == ["pg_catalog", "apus_or_default"], call.arguments.count == 2
      else { continue }
      query.items[place].value = call.arguments[1]
      query.items.append(TargetSyntax(value: .cast(call.arguments[0], TypeNameSyntax(catalogName: "bool"), at: nil)))
      places.append(place)
    }
  }
}
