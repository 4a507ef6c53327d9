/// A closure for a generic container. Swift wraps a bare one in a new allocation each time that it goes in or comes out.
struct StoredClosure: Sendable {
  let run: @Sendable () -> Void
}
