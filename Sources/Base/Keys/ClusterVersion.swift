import Coding

/// The cluster version says which formats the nodes may write and send. The catalog holds it, and each data directory is marked
/// with it: its numbers are those of `Format.directory`.
package enum ClusterVersion {
  /// That of a catalog that has never been upgraded.
  package static let initial: UInt32 = 10
  /// From here on a request for row locks may name their order (`RowLocking.order`).
  package static let orderedLocks: UInt32 = 11
  /// From here on the catalog records the join tokens that were used.
  package static let joinTokens: UInt32 = 11
  /// From here on a gateway sends whole queries to leaders.
  package static let leaderReads: UInt32 = 11
  /// From here on a tablet's log may hold sorted runs.
  package static let sortedRuns: UInt32 = 11
  /// From here on nodes tell each other the progress of long statements.
  package static let progress: UInt32 = 11
  /// From here on the catalog may hold what applications define beyond tables, views and functions in SQL.
  package static let applications: UInt32 = 11
  /// From here on the catalog may hold backup schedules and branches, and tablets export their rows.
  package static let backups: UInt32 = 11
  /// From here on a gateway sends whole statements that write to leaders, with their programs.
  package static let writePrograms: UInt32 = 12
  /// Redis keys have consumer groups, rank indexes, chunks and origins. Leaders run scripts, and messages keep their order.
  package static let redisFamilies: UInt32 = 13
  /// From here on a gateway may have another node run a statement of its transaction, and a commit may log that statement's answer.
  package static let homes: UInt32 = 13
  /// From here on a node that has plain data may be given a key.
  package static let encryption: UInt32 = 12
  /// From here on expressions may call functions of PostgreSQL 16 to 18.
  package static let laterFunctions: UInt32 = 12
  /// From here on a prepare may be binding, and one message may have steps for several tablets.
  package static let bindingPrepares: UInt32 = 12
  /// From here on a query at a leader may read all tablets that its node leads.
  package static let nodeReads: UInt32 = 12
  /// From here on nodes tell each other the round trips of statements.
  package static let roundTrips: UInt32 = 12
  /// From here on a read may use the column cache, and test keys against an `IntegerSet`.
  package static let columnCache: UInt32 = 12
  /// From here on a request may carry the context of a trace.
  package static let traces: UInt32 = 12
  /// From here on a mutation may be blind.
  package static let blindWrites: UInt32 = 12
  /// A lock request can ask which version of each row it has found, and a version says that it follows a deleted row.
  package static let rowVersions: UInt32 = 12
  /// From here on a partitioned table may record the places of its indexes and constraints (`PartPlace`).
  package static let partPlaces: UInt32 = 12
  /// From here on an advisory lock belongs to a database.
  package static let advisoryLocksOfDatabases: UInt32 = 12
  /// From here on tables form colocation groups, and nodes report which tablets are used together.
  package static let colocation: UInt32 = 12
  /// From here on the relations of a colocation group share one tablet for each range of hashes (`GroupID`).
  package static let groupTablets: UInt32 = 13
  /// From here on a database keeps its locale, and whether it is a template or allows connections.
  package static let databaseLocales: UInt32 = 12
  /// From here on a cluster may be a standby, or have one.
  package static let standby: UInt32 = 12
  /// From here on rows and messages may hold a `jsonb` in its binary form.
  package static let binaryJSON: UInt32 = 12
  /// From here on nodes know the type `point`.
  package static let points: UInt32 = 12
  /// From here on a database may have the extension `vector`.
  package static let vectors: UInt32 = 12
  /// From here on a new model of a vector index may give vectors of zeros an entry.
  package static let zeroVectors: UInt32 = 13
  /// From here on a new model of a vector index says how far its rows lie from their centers.
  package static let vectorRadius: UInt32 = 13
  /// From here on a grant may have the privilege `MAINTAIN`.
  package static let maintainPrivilege: UInt32 = 12
  /// From here on the catalog may hold publications, subscriptions and slots, and an export may ask for the versions before.
  package static let changes: UInt32 = 12
  /// From here on the writes to a database with a slot record their steps.
  package static let steps: UInt32 = 13
  /// From here on a stored expression may ask for values of the session and its node, such as `yb_server_region()`.
  package static let sessionValues: UInt32 = 13
  /// From here on the catalog records timelines, which tell a cluster from one that was set back to copies of its disks.
  package static let timelines: UInt32 = 13
  /// From here on a traced request may carry a `tracestate`.
  package static let traceStates: UInt32 = 13
  /// From here on nodes tell each other which tables their sessions have locked.
  package static let tableLocks: UInt32 = 13
  /// From here on nodes tell each other what waits for admission, and a request carries the tag of its database, and whether it may be refused.
  package static let admission: UInt32 = 13
  /// From here on a node may ask another one to fill its share of an index.
  package static let indexShares: UInt32 = 13
  /// From here on a rollback to a savepoint may ask the catalog's leader to release tables.
  package static let releasedTables: UInt32 = 13
  /// From here on stored SQL keeps its names for the columns of a function in FROM.
  package static let columnsOfFunctions: UInt32 = 13
  /// From here on a read may have a limit for each of its ranges, and plans travel in the form of `QueryTree`.
  package static let physicalPlans: UInt32 = 13
  /// From here on the files of a backlog have a table, and outlive a restart.
  package static let lastingBacklogs: UInt32 = 13
  /// From here on a leader's messages carry its closed time.
  package static let closedTimes: UInt32 = 13
  /// From here on the replicas of `pg_reference` hold read leases, and foreign keys may take proxy locks.
  package static let globalTables: UInt32 = 13
  /// From here on one request locks a key without a row, and keeps the lock (`RowLocking.keptKey`).
  package static let keptKeys: UInt32 = 13
  /// From here on a unique index may hold over all partitions (`GlobalKey`), and leaders answer a `KeyProbe`.
  package static let globalKeys: UInt32 = 13
  /// From here on the record of a database may name a tablespace.
  package static let databaseTablespaces: UInt32 = 13
  /// A node can ask whether all nodes have a version of the catalog, without a wait for their writers.
  package static let displacedTables: UInt32 = 13
  /// A text with blanks at its end can refer to a key of type `char(n)`.
  package static let paddedReferences: UInt32 = 13
  /// From here on rows may expire, and a database may have the extension `pg_cron`.
  package static let jobs: UInt32 = 13
  /// From here on a foreign key records whether `DISABLE TRIGGER ALL` has turned it off.
  package static let disabledKeys: UInt32 = 14
  /// From here on an error travels with its cause.
  package static let errorCauses: UInt32 = 14
  /// From here on a bulk load may give new storage to a table that foreign keys refer to.
  package static let referencedLoads: UInt32 = 14
  /// From here on a node that stops asks the leaders of global tables to end its read leases.
  package static let returnedLeases: UInt32 = 14
  /// From here on a table may be regional, and a foreign key may refer to a global key.
  package static let regionalTables: UInt32 = 14
  /// From here on a home reports the random values, times and sequence values that its statement has taken.
  package static let reportedDraws: UInt32 = 14
  /// From here on Redis fronts know fields that expire, the versions that tracking clients have seen, and each other's subscriptions.
  package static let redisTracking: UInt32 = 14
  /// An index build waits between its steps for as long as its table's writers take.
  package static let patientBuilds: UInt32 = 14
  /// A table may inherit from others.
  package static let inheritance: UInt32 = 14
  /// A primary key may hash the tags of its values.
  package static let hashTags: UInt32 = 14
  /// A function of an extension may be marked as immutable.
  package static let alteredMembers: UInt32 = 14
  /// A database may have the dialect of PostgreSQL 18: its functions, and names of `NOT NULL` constraints.
  package static let dialects: UInt32 = 14
  /// `PendingTable.State.Cause.creation`.
  package static let notedCreations: UInt32 = 14
  /// Indexes on multiranges, and exclusion constraints of partitions.
  package static let periods: UInt32 = 14
  /// A membership has `INHERIT` and `SET` of its own.
  package static let membershipOptions: UInt32 = 14
  /// From here on values may be shapes, boxes and cubes, and an index may have their extents.
  package static let maps: UInt32 = 14
  /// A tablet's leader holds a sequence, and a sequence records whether `CACHE 100` was named.
  package static let heldSequences: UInt32 = 15
  /// A node tells another which messages for listeners it has missed.
  package static let messageGaps: UInt32 = 15
  /// Those at which this release can run.
  package static let known = initial...UInt32(Format.directory.version)
}

extension ByteWriter {
  /// It writes each value in the best form that all nodes of such a cluster read.
  package init(reservingCapacity capacity: Int = 0, clusterVersion: UInt32) {
    self.init(reservingCapacity: capacity)
    writesBinaryJSON = clusterVersion >= ClusterVersion.binaryJSON
    writesErrorCauses = clusterVersion >= ClusterVersion.errorCauses
  }
}
