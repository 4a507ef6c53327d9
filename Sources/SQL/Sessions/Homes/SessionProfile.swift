import Keys
import Values

/// Who a session is and what it has set, in the form that goes to homes.
struct SessionProfile {
  let changeCount: Int
  /// Equal for sessions that can use each other's plans, and so one remote session.
  let login: [UInt8]
  /// The settings that applications change with each request, and that no plan depends on.
  let ownSettings: [UInt8]
}
