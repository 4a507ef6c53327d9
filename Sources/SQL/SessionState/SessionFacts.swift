import Keys
import Schema
import Values

/// What does not change while a session lives.
package struct SessionFacts: Sendable {
  package let user: String
  package var database: String
  package var processID: Int32
  /// All names under which the cluster's own database is known.
  package var clusterDatabases: [String] = []
  /// When its node began to serve: microseconds since the Unix epoch.
  package var nodeStart: UInt64 = 0
  /// The role that `user` stood for at the login.
  package let loginRole: RoleID
  /// That of its database, which never changes.
  package var locale = DatabaseLocale()
  /// That of its database at the login.
  package var dialect = Dialect.postgres15
  /// Whether its client has asked for the replication protocol.
  package var isForReplication = false
  /// Whether it applies the changes of a subscription.
  package var isSubscriber = false
  package var author: StatementAuthor
  /// The table or partition whose expired rows the session deletes. Its policies hide none of them from its owner.
  package var expiringTable: TableID?
  /// Whether it only watches the cluster. Such a session is in no list of sessions, and its statements in no statistics.
  package var isObserver = false
  /// Whether it runs only the statements that the node writes for the bearer of a token. Its role needs no `LOGIN` then.
  package var servesBearers = false
  /// Whether its queries may ask which of some given rows the role could select.
  package var testsGivenRows: Bool { ownerOfGivenRows != nil }
  /// The owner of the tables whose rows it tests. Their policies get no privilege of the login role that this role lacks.
  package var ownerOfGivenRows: RoleID?
  /// Set where it stands in for sessions of another node. Its process id then tells only that node.
  package var gatewayNeed: GatewayNeed?

  /// The limits of the principal's token go into the session's settings, with which they also reach other nodes.
  package init(of principal: Principal, role: RoleID, database: String, processID: Int32) {
    user = principal.user
    author = principal.author
    loginRole = role
    self.database = database
    self.processID = processID
  }

  /// For work of the node that belongs to no session.
  package init(ofNodeIn database: String) { self.init(of: .node, role: .superuser, database: database, processID: 0) }
}
