#if !PACKAGE
  /// A rule that a test can switch off, to show that other tests notice (mutation testing).
  package enum Rule: String, CaseIterable, Sendable {
    // MARK: Acknowledged data stays

    /// An operation is answered when the entry that handed it its locks is applied (I-HOT).
    case answersInOrder
    /// A write that needs no waiting leaves rows alone whose last write is not applied.
    case briefWritesSeeHotRows
    /// A write or a lock finds out that its row has changed since its snapshot.
    case writesSeeNewerRows
    /// A replica that lost its data takes no part in its group before it is rebuilt.
    case rebuildsLostReplicas
    /// A second process does not start on a data folder.
    case locksDataFolder
    /// The router settles a request whose answer was lost before it reports a failure (I-ONCE).
    case settlesLostRequests
    /// A row that `ON CONFLICT` skips is in the way of no later row.
    case skippedRowsTakeNoKeys
    /// `ON CONFLICT` takes no NULL for a duplicate.
    case nullsNeverConflict
    /// A start finishes the installation of a checkpoint that a crash has interrupted.
    case finishesCheckpoints
    /// A late report of a wait takes back nothing of a statement that was answered.
    case keepsAnsweredStatements
    /// A leader whose hand-over failed says so in the log before it serves again (I-HANDOVER).
    case voidsFailedHandOvers
    /// A statement runs again whose change of the catalog was made from an object that has changed since.
    case refusesStaleChanges
    /// A leader refuses the requests of a transaction until its gateway knows where a split has taken parts of it (I-SPLIT).
    case gatewaysLearnOfSplits
    /// A participant that tells the anchor that it has not prepared never will (I-BOUND).
    case inquiriesEndOpenTransactions
    /// A participant that has resolved a binding prepare keeps the decision until all have resolved (I-BOUND).
    case participantsKeepDecisions
    /// An anchor with a binding prepare says "aborted" only when its log has dropped it (I-BOUND).
    case boundAnchorsStayPending
    /// Recovery commits at the latest prepare time, as the gateway does (I-BOUND).
    case recoveryTakesLatestTime
    /// No prepare is binding once a split has added a participant (I-BOUND).
    case splitsEndBinding
    /// A prepare binds no more once a part of its intents is dropped.
    case droppedPartsEndBinding
    /// A binding prepare that comes again gets its first answer, also after its resolution (I-ONCE).
    case bindingPreparesRunOnce
    /// A standby deletes the rows that its source has deleted.
    case standbysDeleteRows
    /// A standby copies a new storage whole: a bulk write fills it before its relation can be seen.
    case standbysCopyNewStorages
    /// An old primary restores the rows that its lost writes have changed or deleted.
    case rewindsRestoreRows
    /// A session replays no transaction whose commit may have happened.
    case replaysAwaitSettlement

    // MARK: Answers are right

    /// A write takes its document out of the column cache (I-COLUMNS).
    case writesChangeColumns
    /// The column cache serves no snapshot that is older than its columns (I-COLUMNS).
    case columnsServeOnlyLaterReads
    /// A read of rows that may be committed before its time waits for the decision.
    case readsAwaitDecisions
    /// A leader proposes a write only when all holders of read leases know its keys (I-NOTICE).
    case writesAwaitHolders
    /// A holder of a read lease reads a written key only when its replica has applied the write.
    case holdersAwaitTheLog
    /// A new leader tells the holders of its predecessors' read leases of its writes.
    case leadersAdoptHolders
    /// A leader goes on without a silent holder only when the catalog has ended that node's read leases.
    case revocationsAskTheCatalog
    /// A transaction that takes a key of a global table away waits for those that refer to it (I-PROXY).
    case removalsTakeProxyLocks
    /// A table takes no write while a node may still read its rows in their former place.
    case writersAwaitDisplacedTables
    /// Both tablets of a split have its proxy locks (I-PROXY).
    case splitsCopyProxyLocks
    /// A query over several tablets of a node reads at a time that is after the last write of each.
    case queriesAtNodeHaveOneTime
    /// A snapshot is no earlier than any commit that a client was told of (I-SNAPSHOT).
    case snapshotsAskOthers
    /// What a serializable transaction has read is unchanged when it commits.
    case validatesReads
    /// An index is ready without entries only if its table is empty once writers are kept out.
    case checksEmptinessBehindFence
    /// A savepoint does not fix the isolation level.
    case levelIsChosenLate
    /// A row that is written into an empty span cuts the span (I-EMPTY).
    case writesCutEmptySpans
    /// A cursor sees no later write of its transaction.
    case cursorsAreSnapshots
    /// A waiting statement does not miss a row whose key has changed.
    case followsMovedRows
    /// The writer of a global key meets an open transaction that has written the value in another partition.
    case probesMeetOpenWriters
    /// It does not miss a row that moves between two other partitions.
    case probesNoticeMoves
    /// A value that a client gives to a numbered key of a regional table raises the mark of its sequence.
    case suppliedKeysRaiseMarks
    /// The check of a foreign key moves the rows that it places to their parent's region.
    case rowsFollowParents
    /// A snapshot keeps its rows across another session's `TRUNCATE` or `DROP`.
    case snapshotsKeepEmptiedTables
    /// The first query fixes the snapshot, whether it reads a table or not.
    case firstQueryFixesSnapshot
    /// `*` tells columns of the same name apart.
    case starsGoByPosition
    /// `SET TIME ZONE -7` is west of Greenwich.
    case zoneHoursCountEast
    /// `TRUNCATE … RESTART IDENTITY` restarts sequences.
    case restartsIdentity
    /// A part of a `json` value keeps its spelling.
    case jsonStaysAsWritten
    /// `to_char` shows no more digits than a float has.
    case floatsKeepTheirPrecision
    /// `\d` matches 0 to 9 only.
    case digitsAreASCII
    /// A serial default sets `lastval` and `currval`.
    case defaultsSetLastValue
    /// A replay fails unless its statements yield the rows that the client has got.
    case replaysCompareDigests

    // MARK: Statements do not fail without need

    /// A snapshot does not need the clock of a node that is down.
    case snapshotsNeedNoDeadNode
    /// A change of a table waits for its writers, and ends none of them.
    case schemaChangesWait
    /// A table takes rows again when the gateway that fenced it is gone.
    case liftsAbandonedFences
    /// `ROLLBACK TO` releases the row locks of the statements that it takes back.
    case savepointsReleaseLocks
    /// A statement waits for no row outside of its snapshot.
    case unseenRowsBlockNothing
    /// A literal in `INSERT … SELECT` takes the type of its column.
    case literalsTakeColumnTypes
    /// Hundreds of operators may be chained.
    case chainsMayBeLong

    // MARK: Damage is repaired

    /// A damaged store is rebuilt from its peers, and does not end the node.
    case rebuildsDamagedStores
    /// A node whose folder was set back to an older copy does not go on with it.
    case refusesOlderCopies
    /// A change of the schema does not wait for a node whose disk is full.
    case schemaChangesPassFullDisks
    /// The logs that replicas keep in memory have one bound together.
    case boundsLogTails
    /// The messages of a turn leave in frames that the transport takes.
    case cutsFrames
    /// A leader keeps its log while a checkpoint travels.
    case keepsLogForCopies
    /// The clock of leases goes on while the machine is suspended.
    case countsSuspension
    /// A node starts on a full disk.
    case startsOnFullDisks

    // MARK: Operators are told the truth

    /// A node that cannot start ends with a sentence and status 1.
    case endsFailedStartsCleanly
    /// A node's silence counts from the loss of its connection.
    case timesSilence
    /// A node that knows no tablets does not say that all have a leader.
    case admitsIgnorance
    /// A node whose clock is far off is not ready.
    case reportsWrongClocks
    /// A client too many hears why, after its startup packet.
    case refusesAfterStartup
    /// Ctrl-C reaches the shell, also where its parent has blocked the signal.
    case shellHearsInterrupts

    // MARK: No client and no frame stops a node

    /// A query ends at its next batch when it is cancelled.
    case queriesStopWhenTold
    /// An event loop evaluates only cheap expressions.
    case costlyWorkLeavesLoops
    /// A search for a text never steps back.
    case searchesInLinearTime
    /// All matches of one call share one limit of steps.
    case boundsPatternSteps
    /// A time zone that is no number is refused before it is converted.
    case checksZoneOffsets
    /// A computed value has a greatest size.
    case boundsValues
    /// The settings of a session have a greatest size together.
    case boundsSettings
    /// A session takes no more memory than its budget has.
    case boundsMemory
    /// No message moves the term out of reach.
    case boundsTerms
    /// A refused handshake does not tell the cluster's id.
    case keepsClusterIDSecret
  }
#endif
