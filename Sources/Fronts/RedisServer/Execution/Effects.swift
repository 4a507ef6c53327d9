/// Runs commands on keys, and gathers what they cause besides replies and rows. It counts only after the commit.
struct Effects {
  var messages: [Publication] = []
  var sightings: [Sighting] = []
  /// Of the running request.
  var scope = Sighting.Scope.none
  private(set) var tally = KeyTally()
  /// The heads of the running command at its first start.
  private var before: [Head]?
  private var sighted: [Head]?

  mutating func begin(_ call: Call, in space: Keyspace) {
    space.begin(call)
    before = nil
    sighted = nil
  }

  /// - Throws: as `Keyspace.reply`.
  mutating func reply(to call: Call, in space: Keyspace) throws -> Reply {
    let wanted = try space.table().keyEvents
    if wanted != nil, before == nil {
      do { before = try KeyEvent.heads(of: call, in: space) } catch is CommandError {}
    }
    if sighted == nil, scope.includes(call) {
      do { sighted = try space.heads(Array(call.keys)) } catch is CommandError {}
    }
    space.tally = KeyTally()
    space.events = []
    let reply = try space.reply(to: call)
    tally.add(space.tally, of: call)
    if let sighted { sightings += try Sighting.all(of: call, from: sighted, in: space) }
    guard let wanted, let before else { return reply }
    var events: [KeyEvent] = []
    var seen: Set<Bytes> = []
    for head in before where head.versionAfterExpiry != nil && space.source.locks {
      guard seen.insert(head.documentKey).inserted else { continue }
      events += KeyEvent.expiry(of: head)
      // The next command must not tell it again.
      guard try space.head(head.key, in: head.table.database).versionAfterExpiry == head.versionAfterExpiry else {
        continue
      }
      space.remove(head)
      tally.expired += 1
    }
    events += KeyEvent.all(of: call, from: before, to: try KeyEvent.heads(of: call, in: space))
    if !reply.isError { events += space.events }
    messages += events.flatMap(wanted.messages)
    return reply
  }

  /// - Returns: the place of the message, by which `EXEC` finds its count of subscribers.
  mutating func publish(_ call: Call) throws -> Reply {
    messages.append(try Publication(call))
    return .integer(messages.count - 1)
  }
}
