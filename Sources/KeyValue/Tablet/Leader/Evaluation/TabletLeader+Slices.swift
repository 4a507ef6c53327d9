import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// A request with more rows than one turn of the loop should evaluate.
extension TabletLeader {
  /// Whether an operation has more rows than one turn should evaluate.
  func isSliced(_ operation: WriteOperation) -> Bool {
    let settings = environment.settings
    return operation.keys.count > (operation.transaction == nil ? settings.evaluatedKeysMax : settings.slicedKeysMax)
  }

  /// A statement of many rows, some with each turn: in between, the loop sees to everything else. The rows are locked, so
  /// they do not change meanwhile.
  func evaluateInSlices(_ operation: WriteOperation, _ target: WriteTarget) {
    // What is more than one entry of the log should take is done as a transaction, says the gateway.
    guard let transaction = operation.transaction else {
      return complete(operation, .failed(target.limits.error))
    }
    // A fence that comes before the first slice has to end it, too.
    let table = target.codec.table
    if case .rows = operation.request.payload {
      transaction.note(
        writing: table.id, version: table.version, in: table.storage,
        statement: operation.request.transaction?.statement ?? 0)
    }
    slicing.append((operation, target))
    turns.mark(tablet)
  }

  /// The next slice of each large statement.
  func evaluateNextSlices() {
    if slicing.isEmpty { return }
    let all = slicing
    slicing = []
    for (operation, target) in all {
      // It may have been taken back, or its transaction is over.
      guard let transaction = operation.transaction, transaction.running[operation.request.id] === operation else {
        continue
      }
      if tablet.refusesWrites {
        complete(operation, .failed(.diskFull))
        continue
      }
      // Some of it may be done, so it cannot be told to come again.
      guard operation.computing == nil, tablet.refusal(Void.self) == nil,
        let evaluation = Evaluation(of: operation, at: self),
        !mustWaitForSpill(transaction), !outrunsSpill(transaction)
      else {
        slicing.append((operation, target))
        continue
      }
      let end = min(operation.evaluatedCount + environment.settings.slicedKeysMax, operation.keys.count)
      do throws(MVCCError) {
        let slice = Array(operation.keys[operation.evaluatedCount..<end])
        guard try evaluate(operation, keys: slice, target, evaluation) else {
          slicing.append((operation, target))
          continue
        }
      } catch {
        completeInOrder(operation, tablet.answer(for: error))
        continue
      }
      operation.evaluatedCount = end
      if operation.resultBytes > environment.settings.answerBytes || splitting != nil { operation.leaveRest() }
      if operation.resultBytes > 2 * target.limits.memoryMax {
        completeInOrder(operation, .failed(target.limits.error))
      } else if end == operation.keys.count {
        keep(operation, in: transaction, evaluation)
      } else if put(operation, into: transaction, evaluation) {
        slicing.append((operation, target))
        turns.mark(tablet)
      }
    }
  }
}
