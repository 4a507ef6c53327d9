/// An actor whose executor is a loop.
@usableFromInline package protocol LoopActor: Actor {
  nonisolated var loop: any Loop { get }
}

extension LoopActor {
  /// As `assumeIsolated`, which allocates twice for each call. This allocates nothing where `work` captures nothing, so the caller
  /// passes what the work needs as `argument`.
  @inlinable @inline(__always)
  package nonisolated func onOwnLoop<Argument, Result>(
    with argument: Argument, _ work: @escaping (isolated Self, Argument) -> Result
  ) -> Result {
    precondition(loop.isCurrent, "not on the loop that this actor is confined to")
    // Isolation is no part of a function's representation.
    return unsafeBitCast(work, to: ((Self, Argument) -> Result).self)(self, argument)
  }
}
