/// Monotonic nanoseconds (`Clock.monotonicNanoseconds`) after which a statement is to be given up.
package struct Deadline: Hashable, Comparable, Sendable {
  package var nanoseconds: UInt64
  package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }
  package static func < (a: Self, b: Self) -> Bool { a.nanoseconds < b.nanoseconds }
}
