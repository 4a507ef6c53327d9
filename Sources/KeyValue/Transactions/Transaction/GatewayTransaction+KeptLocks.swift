import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// Locks that outlive the leaders of their tablets: they are in the logs, as those of a prepared transaction, until the gateway
/// takes them back or is gone.
extension GatewayTransaction: KeptLock {
  func keepLocks(deadline: Deadline?) async throws(SQLError) {
    state.withLock { $0.keepsLocks = true }
    while try await latestTime(of: prepare(participants, anchor: .ofGateway, isBinding: false, deadline: deadline))
      == nil
    {}
  }

  package var isLost: Bool { state.withLock { $0.hasLostLocks } }

  package func release() async { await rollback() }

  /// Asks until it knows whether the locks are still there.
  func reviseLocks() async {
    while state.withLock({ $0.keepsLocks && $0.isActive }) {
      do throws(SQLError) { return try await keepLocks(deadline: nil) } catch
        where error.state == .serializationFailure
      {
        router.runtime.faults.probe("locks are gone that a gateway kept")
        return state.withLock { $0.hasLostLocks = true }
      } catch {
        guard await router.loop.sleep(nanoseconds: 200_000_000) else { return }
      }
    }
  }
}

extension Gateway {
  package func keepLock(of read: TableRead, _ locking: RowLocking, options: TransactionOptions, deadline: Deadline?)
    async throws(SQLError) -> any KeptLock
  {
    let transaction = beginTransaction(options)
    transaction.beginStatement(reading: nil)
    do throws(SQLError) {
      _ = try await transaction.read(read, seeing: .snapshot, locking: locking, deadline: deadline)
      return transaction
    } catch {
      await transaction.rollback()
      throw error
    }
  }

  /// Whether a transaction that keeps locks still wants them. A node that is not heard has no say once its lease of the
  /// catalog is over: then it serves nobody.
  func status(ofKeeper id: TransactionID) async -> TransactionStatus? {
    if id.gateway == router.node { return keepsLocks(id) ? .pending : .aborted }
    var question = ByteWriter()
    question.write(id)
    if let answer = try? await router.transport.call(
      NodeService.keepsLocks.rawValue, question.bytes, to: id.gateway, timeoutNanoseconds: 1_000_000_000)
    {
      return answer == [1] ? .pending : .aborted
    }
    if services.liveNodes().contains(id.gateway) { return nil }
    await settleCatalog(catalog.version)
    return services.liveNodes().contains(id.gateway) ? nil : .aborted
  }

  func keepsLocks(_ id: TransactionID) -> Bool { transactions[id] != nil }
}
