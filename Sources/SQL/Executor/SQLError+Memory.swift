import Operations
import Runtime
import Schema
import Values

extension SQLError {
  /// - Parameter memory: what has just refused.
  package static func tooMuchMemory(_ what: String, _ memory: MemoryShare) -> SQLError {
    guard let budget = memory.refusing else { return .tooMuchMemory(what, memory.bytesMax) }
    return SQLError(
      .outOfMemory, "out of memory",
      detail: "\(what) needs more than is left of the \(budget.bytesMax >> 20) MiB for all that clients of "
        + "\(budget.owner) ask for.",
      hint: "Close cursors, add a WHERE or LIMIT, try again when others are done, or raise memory_mib.")
  }

  package static func tooMuchMemory(_ what: String, _ memoryMax: Int) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory", detail: "\(what) needs more than \(memoryMax >> 10) kB.",
      hint: "Add a WHERE or LIMIT, or raise work_mem.")
  }
}
