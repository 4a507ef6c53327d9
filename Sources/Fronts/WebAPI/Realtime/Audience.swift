import Changes
import Keys
import RestQueries
import Schema
import Tokens
import Values

/// The subscribers whose bindings cover a batch of changes, and the queries that decide which rows each of them may see.
struct Audience {
  /// Subscribers with the same question share one query.
  struct Question: Hashable {
    var table: Int
    var role: RoleID
    /// Nil where no policy applies.
    var token: ObjectIdentifier?
    var filter: ChangeFilter
  }

  struct Asked {
    var question: Question
    var caller: APICaller
    /// How many questions its socket has asked before it.
    var rank: Int
  }

  /// A binding that covers a table of the batch.
  struct Interest {
    var binding: Binding
    var table: Int
    var question: Int
  }

  struct Listener {
    var member: ChangeFeed.Member
    var role: RoleID
    var interests: [Interest]
  }

  private(set) var questions: [Asked] = []
  private(set) var listeners: [Listener] = []
  /// The channels whose login is no longer valid.
  private(set) var rejected: [(channel: RealtimeChannel, error: SQLError)] = []
  private var numbers: [Question: Int] = [:]
  /// How many questions each socket has asked.
  private var counts: [ObjectIdentifier: Int] = [:]

  init(of batch: [LiveChange], _ tables: [TableBatch], among members: [ChangeFeed.Member]) {
    for member in members where member.start <= batch[batch.count - 1].transaction.commit {
      do throws(SQLError) { try add(member, to: tables, of: batch) } catch { rejected.append((member.channel, error)) }
    }
  }

  private mutating func add(_ member: ChangeFeed.Member, to tables: [TableBatch], of batch: [LiveChange])
    throws(SQLError)
  {
    var caller: APICaller?
    var interests: [Interest] = []
    for (place, table) in tables.enumerated() {
      for binding in member.channel.request.bindings
      where binding.covers(schema: table.changed.schema, table: table.changed.name)
        && table.places.contains(where: { binding.kind ?? batch[$0].kind == batch[$0].kind })
      {
        let known = if let caller { caller } else { try member.channel.caller() }
        caller = known
        let question = Question(
          table: place, role: known.roleID,
          token: table.table.traits.hasRowSecurity ? known.token.map(ObjectIdentifier.init) : nil,
          filter: binding.filter)
        let number = ask(question, as: known, socket: ObjectIdentifier(member.channel.outbox))
        interests.append(Interest(binding: binding, table: place, question: number))
      }
    }
    if let caller { listeners.append(Listener(member: member, role: caller.roleID, interests: interests)) }
  }

  /// - Returns: its place in `questions`.
  private mutating func ask(_ question: Question, as caller: APICaller, socket: ObjectIdentifier) -> Int {
    let rank = counts[socket] ?? 0
    counts[socket] = rank + 1
    if let number = numbers[question] {
      questions[number].rank = min(rank, questions[number].rank)
      return number
    }
    numbers[question] = questions.count
    questions.append(Asked(question: question, caller: caller, rank: rank))
    return questions.count - 1
  }
}
