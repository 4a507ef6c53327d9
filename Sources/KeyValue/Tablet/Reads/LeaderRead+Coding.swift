import Keys
import Operations
import Schema
import Values

/// A `LeaderRequest` as it travels.
package struct RemoteLeaderRequest: Sendable {
  package var tablet: TabletID
  package var planID: RequestID
  /// Nil where the leader's node is expected to have the plan.
  package var plan: [UInt8]?
  package var arguments: PlanArguments
  package var time: HybridTime?
  package var transaction: TransactionReference?
  package var listsKeys = false
  package var reach: LeaderRequest.Reach?

  package init(tablet: TabletID, planID: RequestID, plan: [UInt8]?, arguments: PlanArguments) {
    self.tablet = tablet
    self.planID = planID
    self.plan = plan
    self.arguments = arguments
  }
}
