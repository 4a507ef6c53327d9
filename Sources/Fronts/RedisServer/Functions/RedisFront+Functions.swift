extension RedisFront {
  /// `FUNCTION FLUSH` and `FUNCTION LOAD` of the superuser, without a socket. The caller runs on the node's first loop.
  package func replaceLibraries(by source: String) async throws {
    let store = FunctionStore(services: services, loop: dispatchers[0].loop)
    let libraries = try await store.compile([Bytes(text: source)])
    try await store.change(as: .superuser) { $0 = libraries }
  }
}
