import Keys
import Logging
import Raft
import Runtime
import Schema
import Storage
import Transport

// A store that turns out damaged while it is in use is replaced by a checkpoint. The log is sound, so the replica keeps its vote
// meanwhile: the group may need it to rebuild another replica first.

extension TabletReplica {
  /// Its store cannot do what it must. Damaged bytes concern this replica alone, which is repaired from its peers. After any other
  /// failure memory and disk may differ, and the node ends.
  /// - Parameter what: what it cannot do.
  func storeFailed(_ error: any Error, _ what: String) {
    // Work that was under way finds the damaged store closed.
    if isDamaged { return }
    guard StoreDamage.isShown(by: error) else { return environment.fatal("tablet \(id) \(what): \(error)") }
    isDamaged = true
    withdrawReadOffer()
    turns.add(.repair(self, reason: "it \(what): \(error)"))
  }
}

extension TabletHost {
  func repair(_ replica: TabletReplica, because reason: String) {
    guard replicas[replica.id] === replica else { return }
    let store = replica.store.take()
    flusher.submit(on: loop) {
      store?.close()
    } completion: { _ in
    }
    environment.counters.foundDamage()
    guard replica.raft.configuration.members != [replica.replica] else {
      unregister(replica.id)
      replica.close()
      let error = TabletIsLost(tablet: replica.id, reason: reason)
      return environment.logger.critical(
        "a replica is closed", metadata: ["tablet": "\(replica.id)", "error": "\(error)"])
    }
    environment.logger.critical(
      "the store of a replica is damaged: it serves nothing until it has a copy from its peers",
      metadata: ["tablet": "\(replica.id)", "reason": "\(reason)"])
    replica.leader.take()?.resign()
    replica.catchUps.refuseAll()
    (replica.unwritten, replica.storeIsFull) = (nil, false)
    replica.wake()
    let (tablet, number) = (replica.id, replica.replica)
    loop.spawn { await self.awaitRepair(of: tablet, number) }
  }

  private func awaitRepair(of tablet: TabletID, _ number: ReplicaID) async {
    while let replica = replicas[tablet], replica.replica == number, replica.isDamaged, !isStopped {
      if !replica.isCopying {
        await askForCheckpoint(of: replica.descriptor, for: number, token: environment.runtime.random.next())
      }
      await loop.sleep(nanoseconds: 500_000_000)
    }
  }

  /// Looks whether the sender's own store is why a checkpoint has failed. The next one would then fail alike.
  /// - Parameter wasFetched: whether the follower has asked for any piece.
  func examineStore(of tablet: TabletID, after failure: any Error, wasFetched: Bool) async {
    let isRejected = if case TransportError.remote(RemoteFailure.damaged, _) = failure { wasFetched } else { false }
    guard isRejected || StoreDamage.isShown(by: failure), let replica = replicas[tablet], let store = replica.store
    else { return }
    do {
      try await work(on: environment.compactor.worker) { try store.readAll() }
      // The block cache may hide the damage here, so another replica sends the next checkpoint.
      if isRejected, let leader = replica.leader, let heir = leader.likelyHeir {
        leader.beginHandOver(to: heir, isFinal: false)
      }
    } catch {
      if replica.store === store, case StorageError.corrupt = error {
        replica.storeFailed(error, "cannot send its store")
      }
    }
  }
}
