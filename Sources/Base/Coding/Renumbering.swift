/// Gives catalog objects other ids while they are decoded, for a copy that stands beside its original.
///
/// Every decoder of an object id asks it. So a copy needs no second list of the places where descriptors keep ids.
public final class Renumbering: Sendable {
  /// Returns its argument for an id that stays.
  public let id: @Sendable (UInt32) -> UInt32

  public init(_ id: @escaping @Sendable (UInt32) -> UInt32) { self.id = id }
}
