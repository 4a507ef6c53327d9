import Coding
import Keys
import Schema
import Tablet

extension Router {
  /// Asks once. Says no to everything where the node does not answer, or does not lead the tablet.
  func activity(of tablet: TabletID, at leader: NodeID) async -> LeaderActivity {
    if leader == node { return await tablets.host(of: tablet).activity(of: tablet) }
    var writer = ByteWriter()
    writer.writeVarint(tablet.rawValue)
    let result = await remote(leader, .leaderActivity, writer.bytes, timeout: settings.attemptNanoseconds) {
      .done(try LeaderActivity(decodingStartOf: $0))
    }
    guard case .answer(.done(let activity)) = result else { return LeaderActivity() }
    return activity
  }
}
