extension TriggerDescriptor {
  /// An `INSTEAD OF` trigger with this argument asks that statements read its view `FOR UPDATE`.
  package static var lockingArgument: String { "apus.for_update" }
}
