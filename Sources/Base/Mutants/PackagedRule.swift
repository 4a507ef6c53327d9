#if PACKAGE
  /// In a package `Rule.anyName.holds` is the constant `true`, so the optimizer drops each broken branch and each rule's name.
  /// It is public because other modules have to inline it.
  @dynamicMemberLookup
  public struct Rule {
    @inlinable @inline(__always) init() {}

    @inlinable public static subscript(dynamicMember _: StaticString) -> Rule {
      @inline(__always) get { Rule() }
    }

    @inlinable @inline(__always) public var holds: Bool { true }
  }
#endif
