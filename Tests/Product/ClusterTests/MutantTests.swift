import Foundation
import LiveWorkloads
import Mutants
import TestSupport
import Testing

/// Tests of the tests: each rule is broken in a process of its own, and a test that passes otherwise has to fail there.
@Suite("A broken rule", .serialized)
struct MutantTests {
  private enum Finder {
    /// The tests that a filter selects. They end at the first failure.
    case test(String)
    /// The same for tests with real nodes, which have to run to their end to stop them.
    case cluster(String)
    /// A script of `IsolationTests`, on real nodes.
    case isolation(String)
    /// Some seed of a workload.
    case simulation(String, flags: [String] = [])
    /// Each of these has to find it.
    case each([Finder])
  }

  private static func finder(of rule: Rule) -> Finder {
    switch rule {
    case .writesSeeNewerRows: .each(["local", "remote", "redis"].map { .test("LostUpdateTests/\($0)") })
    case .answersInOrder: .simulation("guard")
    case .briefWritesSeeHotRows: .test("BriefWriteTests/unappliedRow")
    case .checksEmptinessBehindFence: .test("EmptyTableIndexTests/besideInsert")
    case .liftsAbandonedFences: .test("EmptyTableIndexTests/abandoned")
    case .rebuildsLostReplicas: .test("DataFolderTests/lostData")
    case .locksDataFolder: .test("DataFolderTests/startedTwice")
    case .settlesLostRequests: .simulation("range")
    case .skippedRowsTakeNoKeys, .nullsNeverConflict, .starsGoByPosition, .zoneHoursCountEast, .restartsIdentity,
      .jsonStaysAsWritten, .floatsKeepTheirPrecision, .digitsAreASCII, .defaultsSetLastValue, .literalsTakeColumnTypes,
      .checksZoneOffsets, .boundsValues:
      .test("PastMistakeTests/answers")
    case .finishesCheckpoints: .test("CheckpointCrashTests")
    case .keepsAnsweredStatements: .test("InterruptTests")
    case .voidsFailedHandOvers: .test("ReplicaStoryTests/failedHandOver")
    case .refusesStaleChanges: .simulation("alter")
    case .gatewaysLearnOfSplits: .test("SplitTransactionTests/commits")
    case .inquiriesEndOpenTransactions, .participantsKeepDecisions, .boundAnchorsStayPending, .recoveryTakesLatestTime,
      .bindingPreparesRunOnce:
      .test("BindingPrepareTests")
    case .rewindsRestoreRows: .simulation("count", flags: ["--standby"])
    case .standbysDeleteRows: .simulation("index", flags: ["--standby"])
    case .standbysCopyNewStorages: .simulation("load", flags: ["--standby"])
    case .splitsEndBinding: .test("CommitCoordinatorTests/splitOfBinding")
    case .droppedPartsEndBinding: .test("TransactionLedgerTests/halfDropped")
    case .readsAwaitDecisions: .simulation("bank")
    case .holdersAwaitTheLog: .test("ReadLeaseTests")
    case .writesAwaitHolders, .leadersAdoptHolders, .revocationsAskTheCatalog:
      .test("GlobalTableTests/isFresh")
    case .writersAwaitDisplacedTables: .test("CatalogLeaseTests/displacedTable")
    case .removalsTakeProxyLocks, .splitsCopyProxyLocks: .test("GlobalTableTests/keepsReferences")
    case .queriesAtNodeHaveOneTime: .test("LeaderQueryTests/severalTablets")
    case .snapshotsAskOthers: .test("SnapshotTests")
    case .validatesReads: .simulation("g2")
    case .levelIsChosenLate: .isolation("level-after-savepoint")
    case .writesCutEmptySpans: .simulation("queue")
    case .writesChangeColumns, .columnsServeOnlyLaterReads: .simulation("report")
    case .cursorsAreSnapshots: .cluster("cursorAmongOwnWrites")
    case .probesMeetOpenWriters: .test("GlobalKeyTests/openWriter")
    case .probesNoticeMoves: .test("GlobalKeyTests/movingRow")
    case .suppliedKeysRaiseMarks: .test("RegionalTableTests/suppliedKey")
    case .replaysAwaitSettlement: .test("TransactionReplayTests/unknownOutcome")
    case .replaysCompareDigests: .simulation("replay")
    case .rowsFollowParents: .test("RegionalTableTests/move")
    case .followsMovedRows: .isolation("row-moves")
    case .snapshotsKeepEmptiedTables: .test("RetiredRelationTests/retired")
    case .firstQueryFixesSnapshot: .isolation("snapshot-without-table")
    case .snapshotsNeedNoDeadNode: .test("SnapshotTests/besideWriters")
    case .schemaChangesWait: .isolation("schema-change-waits")
    case .savepointsReleaseLocks: .test("ReplicaStoryTests/handsOver")
    case .unseenRowsBlockNothing: .test("ReplicaStoryTests/unseenRow")
    case .chainsMayBeLong: .test("LimitTests/longChains")
    case .rebuildsDamagedStores: .test("DataFolderTests/damagedInUse")
    case .refusesOlderCopies: .test("DataFolderTests/olderCopy")
    case .schemaChangesPassFullDisks: .test("FullDiskTests/schemaChanges")
    case .boundsLogTails: .test("MemoryTests/logTails")
    case .cutsFrames: .test("CatchUpTests/largeBacklog")
    case .keepsLogForCopies: .test("CatchUpTests/slowCheckpoint")
    case .countsSuspension: .test("leaseClock")
    case .startsOnFullDisks: .test("FullDiskTests/starts")
    case .endsFailedStartsCleanly: .cluster("ClusterTests/foreignData")
    case .timesSilence: .test("SilenceTests")
    case .admitsIgnorance: .cluster("ClusterTests/lonelyNode")
    case .reportsWrongClocks: .cluster("ClusterTests/wrongClock")
    case .refusesAfterStartup: .test("LimitTests/crowded")
    case .shellHearsInterrupts: .cluster("ClusterTests/terminal")
    case .searchesInLinearTime: .test("PastMistakeTests/longNeedle")
    case .boundsPatternSteps: .test("PastMistakeTests/manyMatches")
    case .queriesStopWhenTold: .test("PastMistakeTests/longQuery")
    case .costlyWorkLeavesLoops: .cluster("ClusterTests/costlyStatements")
    case .boundsSettings: .test("LimitTests/customSettings")
    case .boundsMemory: .test("SessionMemoryTests")
    case .boundsTerms: .test("extremeTerm")
    case .keepsClusterIDSecret: .test("HandshakeTests/secret")
    }
  }

  @Test("is found", arguments: Rule.allCases.usualShare)
  func found(rule: Rule) throws {
    let programs = [SharedCluster.binary, URL(fileURLWithPath: "/proc/self/exe")].map {
      $0.resolvingSymlinksInPath().path
    }
    let (apus, tests) = (programs[0] + rule.mutantSuffix, programs[1] + rule.mutantSuffix)
    defer { for mutant in [apus, tests] { unlink(mutant) } }
    for program in programs {
      unlink(program + rule.mutantSuffix)
      try #require(link(program, program + rule.mutantSuffix) == 0)
    }
    try expectFailure(of: Self.finder(of: rule), apus: apus, tests: tests)
  }

  private func expectFailure(of finder: Finder, apus: String, tests: String) throws {
    var variables = ["APUS_BINARY": apus, "SWIFT_BACKTRACE": "enable=no"]
    let filter: String
    var program = [tests]
    switch finder {
    case .each(let finders):
      for finder in finders { try expectFailure(of: finder, apus: apus, tests: tests) }
      return
    case .simulation(let workload, let flags):
      let output = try Program.run(
        apus,
        ["simulate", "--workload", workload, "--seed", "1", "--seeds", "100", "--jobs", "1", "--nodes", "3"] + flags)
      #expect(output.status == 1 && output.text.contains("--seed "), "\(output.text.suffix(500))")
      return
    case .test(let name):
      let script = #"set -o pipefail; env --default-signal=PIPE "$0" "$@" 2>&1 | sed '/recorded an issue/q'"#
      (filter, program) = (name, ["/bin/bash", "-c", script, tests])
    case .cluster(let name): filter = name
    case .isolation(let script): (filter, variables["APUS_ISOLATION_SCRIPT"]) = ("IsolationTests", script + ".txt")
    }
    let output = try Program.run(
      program[0], program.dropFirst() + ["--testing-library", "swift-testing", "--no-parallel", "--filter", filter],
      variables)
    try #require(!output.text.contains(Ports.exhausted), "the tests of the mutant did not run")
    // A test fails, or the code traps in the middle of the run.
    let hasTrapped = output.text.contains("started.") && !output.text.contains("Test run with")
    #expect(
      output.status != 0 && (output.text.contains("recorded an issue") || hasTrapped), "\(output.text.suffix(500))")
  }
}
