import Schema
import Tablet
import Testing

@Suite("A write that needs no waiting")
struct BriefWriteTests {
  private let group: ReplicaGroup
  private let a: ReplicaGroup.Transaction
  private let b: ReplicaGroup.Transaction

  init() throws {
    group = try ReplicaGroup()
    (a, b) = (.init(in: group), .init(in: group))
  }

  @Test("locks its row, and commits with the requests of its transaction")
  func locks() throws {
    #expect(try group.increaseAtOnce(1, in: a) == "1")
    #expect(try group.increaseAtOnce(1, in: b) == "declined")
    let waiting = try group.increase(1, in: b)
    #expect(group.result(try group.increase(1, in: a)) == "2")
    #expect(try group.increaseAtOnce(1, in: a) == "3")
    #expect(group.result(waiting) == "waits")
    #expect([group.result(group.commit(a)), group[waiting]] == ["done", "4"])
  }

  @Test("leaves nothing behind where it is declined")
  func declined() throws {
    #expect(try group.increaseAtOnce(1, in: a, at: 1) == "declined")
    #expect(try group.increaseAtOnce(1, in: b) == "1")
  }

  @Test("is declined for a free row whose last commit is not applied")
  func unappliedRow() throws {
    for key: Int64 in [1, 2] { #expect(try group.increaseAtOnce(key, in: a) == "1") }
    // A waiter for one row has all locks handed on when the commit is proposed.
    _ = try group.increase(1)
    let commit = group.commit(a)
    #expect(try group.increaseAtOnce(2, in: b) == "declined")
    #expect(group.result(commit) == "done")
    #expect(try group.increaseAtOnce(2, in: b) == "2")
  }

  @Test("is declined for a row that has changed since the snapshot")
  func changedRow() throws {
    let earlier = ReplicaGroup.Transaction(in: group, hasSnapshot: true)
    #expect(group.result(try group.increase(1)) == "1")
    #expect(try group.increaseAtOnce(1, in: earlier) == "declined")
    #expect(try group.increaseAtOnce(2, in: earlier) == "1")
    #expect(group.result(try group.increase(1, in: earlier)) == "40001")
  }

  @Test("leaves a key without a row unlocked")
  func missingRow() throws {
    #expect(try group.increaseAtOnce(1_000, in: a) == "no row")
    #expect(try group.increaseAtOnce(1_000, in: b) == "no row")
  }

  @Test("keeps a late copy of an earlier request from running again")
  func lateCopy() throws {
    let first = try group.increase(1, in: a)
    #expect(group.result(first) == "1")
    #expect(try group.increaseAtOnce(1, in: a) == "2")
    #expect(group.result(try group.increase(1, in: .init(rewinding: a), retrying: first)) == "40001")
    #expect(try group.increaseAtOnce(1, in: a) == "3")
  }

  @Test("is declined by a leader that has not got the transaction")
  func lostLeader() throws {
    #expect(try group.increaseAtOnce(1, in: a) == "1")
    let heir = group.replace(leader: 0)
    #expect(try group.increaseAtOnce(2, in: a, at: heir) == "declined")
    #expect(try group.increaseAtOnce(1, in: b, at: heir) == "1")
  }
}
