/// An attempt to become leader.
struct Candidacy: Hashable, Sendable {
  var isPreVote: Bool
  /// In a transfer, the lease rounds that the last leader gave up.
  var releasedRound: UInt64?
  /// Whether the vote for itself is durable, and the others have been asked.
  var hasAsked = false
  var granted: Set<ReplicaID> = []
  var refused: Set<ReplicaID> = []
  /// The greatest horizon of those that granted.
  var horizon: UInt64 = 0
}

/// A vote that waits for the disk.
struct PendingVote: Hashable, Sendable {
  var term: Term
  var candidate: ReplicaID
}

struct ElectionTimer: Hashable, Sendable {
  /// Ticks since the leader was heard, the vote was given, or the campaign began; at a leader, since it last checked
  /// its quorum.
  var elapsed = 0
  var timeout = 0
  /// Campaigns since the last leader, so that replicas that collided draw again.
  var attempt: UInt64 = 0
  /// The connection to the last leader broke, and no other one was elected since.
  var leaderIsGone = false
  /// Until then this replica, which has granted a pre-vote, drops what the leader of its term sends.
  var awaitsCandidateUntil: UInt64 = 0
}

extension RaftGroup {
  /// Between one and two election timeouts, different for each replica, term and attempt (Raft §5.2).
  func electionTimeout(attempt: UInt64) -> Int {
    let spread = UInt64(max(1, settings.electionTicks))
    return settings.electionTicks + Int(mix(seed, id.raw, mix(term.raw, attempt, 0)) % spread)
  }

  /// The connection to a replica broke, as it does at once when its process ends. If it is the leader, this replica
  /// campaigns as soon as its promise is over, rather than after a random time.
  ///
  /// Leases stay safe, since only the waiting beyond the promises is cut short: this replica and every voter still keep
  /// their promises to the old leader, and these outlast its lease. A leader that is alive after all goes on extending
  /// them, so it is not deposed.
  package mutating func disconnected(from replica: ReplicaID) {
    guard !isLeader, replica == leader else { return }
    timer.leaderIsGone = true
    // One after the other, in an order that all of them know: two at the same time would split the votes. One tick
    // more than the election timeout, since the first tick came less than a tick after the leader's last message.
    let others = configuration.members.filter { $0 != replica && configuration.isVoter($0) }
    let place = others.count { order(of: $0) < order(of: id) }
    timer.timeout = settings.electionTicks + 1 + place
  }

  /// Differs from term to term, so that a lost leader's groups do not all go to the same node.
  private func order(of replica: ReplicaID) -> UInt64 { mix(replica.raw, term.raw, 0) }

  /// How long to wait after a campaign: where the leader is gone, a refusal only means that a promise to it lasted a
  /// moment longer. After a few such attempts something else is wrong, and the pauses are as long as ever.
  private func pauseAfterCampaign() -> Int {
    guard timer.leaderIsGone, timer.attempt <= 4 else { return electionTimeout(attempt: timer.attempt) }
    return 1 + Int(mix(seed, id.raw, mix(term.raw, timer.attempt, 0)) % 3)
  }

  /// For how many ticks this replica's campaign has been due; nil where it is not.
  package var overdueTicks: Int? {
    guard !isLeader, timer.elapsed >= timer.timeout, configuration.isVoter(id), !promise.holds(at: now) else {
      return nil
    }
    return timer.elapsed - timer.timeout
  }

  /// Starts an election at once: one that is overdue, or that of the preferred replica of a fresh group, which need not ask
  /// before it raises the term: it disturbs no leader. Does nothing while this replica's promise to a leader lasts, or where
  /// it is no voter.
  package mutating func campaign(now: UInt64, effects: inout [Effect]) {
    self.now = max(self.now, now)
    guard !isLeader else { return }
    startCampaign(effects: &effects)
  }

  mutating func startCampaign(effects: inout [Effect]) {
    guard configuration.isVoter(id), !promise.holds(at: now) else { return }
    startCampaign(isPreVote: settings.preVote && term > .zero, releasedRound: nil, effects: &effects)
  }

  mutating func startCampaign(isPreVote: Bool, releasedRound: UInt64?, effects: inout [Effect]) {
    timer.attempt += 1
    timer.elapsed = 0
    setLeader(nil, effects: &effects)
    candidacy = Candidacy(isPreVote: isPreVote, releasedRound: releasedRound)
    guard !isPreVote else {
      timer.timeout = pauseAfterCampaign()
      askForVotes(effects: &effects)
      countVote(of: id, granted: true, horizon: horizon, effects: &effects)
      return
    }
    hardState.term = term.next
    hardState.vote = id
    pendingVote = nil
    following.reset()
    timer.timeout = pauseAfterCampaign()
    // The request leaves once term and vote are durable, and with them every entry before. Else, after a crash, this
    // replica could ask again in the same term with a shorter log, and count votes that the longer one won.
    persistHardState(effects: &effects)
  }

  private mutating func askForVotes(effects: inout [Effect]) {
    guard let current = candidacy, !current.hasAsked else { return }
    candidacy?.hasAsked = true
    let request = VoteRequest(isPreVote: current.isPreVote, last: log.last, releasedRound: current.releasedRound)
    let asked = Message(term: current.isPreVote ? term.next : term, body: .voteRequest(request))
    for voter in configuration.members where voter != id && configuration.isVoter(voter) {
      effects.append(.send(to: voter, asked))
    }
  }

  // MARK: The voter

  mutating func voteRequested(
    _ request: VoteRequest, term asked: Term, by candidate: ReplicaID, effects: inout [Effect]
  ) {
    guard asked >= term else {
      refuse(request, by: candidate, effects: &effects)
      return
    }
    // A replica that hears a leader, or promised one its time, neither votes nor lets its term be raised (thesis
    // §4.2.3, §6.4.1), except on behalf of that leader itself.
    guard !isLoyal(against: request, term: asked) else {
      if request.isPreVote { refuse(request, by: candidate, effects: &effects) }
      return
    }
    if request.isPreVote {
      guard asked > term, request.last >= log.last else {
        refuse(request, by: candidate, effects: &effects)
        return
      }
      // The candidate raises its term on this answer, which deposes the leader. A late heartbeat must not bind this
      // replica to that leader again before the request for its vote comes.
      timer.awaitsCandidateUntil = now + settings.leaseDuration / 4
      let grant = VoteReply(isPreVote: true, granted: true, horizon: horizon)
      effects.append(.send(to: candidate, Message(term: asked, body: .voteReply(grant))))
      return
    }
    let isUpToDate = request.last >= log.last
    if asked > term {
      becomeFollower(of: nil, in: asked, votingFor: isUpToDate ? candidate : nil, effects: &effects)
    }
    let isFree = hardState.vote == nil && leader == nil || hardState.vote == candidate
    guard isFree, !isLeader, isUpToDate else {
      refuse(request, by: candidate, effects: &effects)
      return
    }
    timer.elapsed = 0
    if hardState.vote == nil {
      hardState.vote = candidate
      persistHardState(effects: &effects)
    }
    pendingVote = PendingVote(term: term, candidate: candidate)
    sendPendingVote(effects: &effects)
  }

  private func refuse(_ request: VoteRequest, by candidate: ReplicaID, effects: inout [Effect]) {
    send(
      .voteReply(VoteReply(isPreVote: request.isPreVote, granted: false, horizon: 0)), to: candidate, effects: &effects)
  }

  private func isLoyal(against request: VoteRequest, term asked: Term) -> Bool {
    if let round = request.releasedRound, asked.raw > 0, !request.isPreVote {
      return promise.holds(at: now) && !promise.isReleased(by: Term(asked.raw - 1), round: round, at: now)
    }
    if promise.holds(at: now) { return true }
    if isLeader { return settings.checkQuorum }
    return (settings.checkQuorum || settings.preVote) && leader != nil && !timer.leaderIsGone
      && timer.elapsed < settings.electionTicks
  }

  /// Sends the vote once it is durable.
  private mutating func sendPendingVote(effects: inout [Effect]) {
    guard let vote = pendingVote, durable.term == vote.term, durable.vote == vote.candidate else { return }
    pendingVote = nil
    let grant = VoteReply(isPreVote: false, granted: true, horizon: horizon)
    effects.append(.send(to: vote.candidate, Message(term: vote.term, body: .voteReply(grant))))
  }

  mutating func hardStateWritten(effects: inout [Effect]) {
    sendPendingVote(effects: &effects)
    guard let current = candidacy, !current.isPreVote, !current.hasAsked else { return }
    guard durable.term == term, durable.vote == id else { return }
    askForVotes(effects: &effects)
    countVote(of: id, granted: true, horizon: horizon, effects: &effects)
  }

  // MARK: The candidate

  mutating func preVoteAnswered(
    _ reply: VoteReply, term answered: Term, by voter: ReplicaID, effects: inout [Effect]
  ) {
    guard reply.granted else {
      if answered > term { becomeFollower(of: nil, in: answered, effects: &effects) }
      if answered == term, candidacy?.isPreVote == true {
        countVote(of: voter, granted: false, horizon: 0, effects: &effects)
      }
      return
    }
    guard candidacy?.isPreVote == true, answered == term.next else { return }
    countVote(of: voter, granted: true, horizon: reply.horizon, effects: &effects)
  }

  mutating func voteAnswered(_ reply: VoteReply, by voter: ReplicaID, effects: inout [Effect]) {
    guard let current = candidacy, !current.isPreVote, current.hasAsked else { return }
    countVote(of: voter, granted: reply.granted, horizon: reply.horizon, effects: &effects)
  }

  private mutating func countVote(
    of voter: ReplicaID, granted: Bool, horizon theirs: UInt64, effects: inout [Effect]
  ) {
    guard var current = candidacy else { return }
    if granted {
      current.granted.insert(voter)
      current.horizon = max(current.horizon, theirs)
    } else {
      current.refused.insert(voter)
    }
    candidacy = current
    if configuration.isQuorum(current.granted.contains) {
      if current.isPreVote {
        startCampaign(isPreVote: false, releasedRound: nil, effects: &effects)
      } else {
        becomeLeader(inheriting: max(current.horizon, horizon), effects: &effects)
      }
    } else if !configuration.isQuorum({ !current.refused.contains($0) }) {
      // Lost: wait out the timer as a follower.
      candidacy = nil
    }
  }

  // MARK: Changes of role

  /// Steps back, into a later term if `newTerm` is one. A vote that comes with that term is written with it, at once.
  mutating func becomeFollower(
    of newLeader: ReplicaID?, in newTerm: Term, votingFor candidate: ReplicaID? = nil, effects: inout [Effect]
  ) {
    candidacy = nil
    let hadLed = isLeader
    if let leadership { endLeadership(leadership, effects: &effects) }
    leadership = nil
    if newTerm > term {
      hardState.term = newTerm
      hardState.vote = candidate
      pendingVote = nil
      persistHardState(effects: &effects)
      following.reset()
      timer.awaitsCandidateUntil = 0
      timer.attempt = 0
      timer.timeout = electionTimeout(attempt: 0)
    }
    if timer.leaderIsGone {
      timer.leaderIsGone = false
      timer.timeout = electionTimeout(attempt: 0)
    }
    if hadLed {
      timer.elapsed = 0
      effects.append(.steppedDown(term, leader: newLeader))
    }
    setLeader(newLeader, effects: &effects)
  }

  private mutating func becomeLeader(inheriting inherited: UInt64, effects: inout [Effect]) {
    candidacy = nil
    pendingVote = nil
    timer.elapsed = 0
    horizon = inherited
    leadership = Leadership(
      members: configuration.members, next: log.last.index.next, inheritedHorizon: inherited)
    setLeader(id, effects: &effects)
    effects.append(.becameLeader(term))
    startRound(effects: &effects)
    append([.empty], effects: &effects)
  }
}
