/* A group that stops its heartbeats and relies on the pings between nodes: "An idle group" on the page Replicas of Tablet.
 * Run it with tools/check-model.
 *
 * To Raft a resting replica is a paused process, so only progress is at stake. The model has one leader and two followers. Links
 * break and heal, and each node learns of that later. It checks the states in which nothing is left to do.
 *
 * -DOMIT_name removes one reason to wake.
 */

#define OTHER(f) (1 - f)

bool leaderRests;
/* Of each follower: its link to the leader, and what the two ends believe of it. */
bool up[2] = true, leaderSees[2] = true, followerSees[2] = true;
/* A connection that has broken is reported, even where the next one stands already. */
bool leaderMissed[2], followerMissed[2];
bool rests[2], lacksEntries[2], isActive[2] = true;
/* It has no leader, and asks the others for votes. */
bool campaigns[2];
/* The heartbeat on its way to it, which says whether the leader rests. */
chan beats[2] = [2] of { bool };
/* A message of a follower that is awake is on its way to the leader. */
bool calls[2];

#define SPARED(f) (isActive[f] -> !lacksEntries[f] : !leaderSees[f])
#define SETTLED(f) (leaderSees[f] == up[f] && followerSees[f] == up[f] && !leaderMissed[f] && !followerMissed[f] && len(beats[f]) == 0 && !calls[f])

inline beat(f) { if :: up[f] && leaderSees[f] && !leaderMissed[f] -> beats[f] ! leaderRests :: else fi }

active proctype leader() {
end:
  do
  :: atomic { !leaderRests && len(beats[0]) < 2 && len(beats[1]) < 2 ->
       if :: SPARED(0) && SPARED(1) && (isActive[0] || isActive[1]) -> leaderRests = true :: skip fi;
       beat(0); beat(1) }
  /* A write. */
  :: atomic { leaderRests = false; lacksEntries[0] = true; lacksEntries[1] = true }
  od
}

active [2] proctype follower() {
  byte f = _pid - 1;
end:
  do
  :: atomic { up[f] -> up[f] = false; leaderMissed[f] = true; followerMissed[f] = true; calls[f] = false;
       do :: nempty(beats[f]) -> beats[f] ? _ :: empty(beats[f]) -> break od }
  /* A node dials anew only after it has noticed. */
  :: atomic { !up[f] && !leaderMissed[f] && !followerMissed[f] -> up[f] = true; followerSees[f] = true }
  :: atomic { leaderMissed[f] -> leaderMissed[f] = false; leaderSees[f] = false; leaderRests = false }
  :: atomic { up[f] && !leaderSees[f] -> leaderSees[f] = true;
#ifndef OMIT_newConnection
       leaderRests = false
#endif
     }
  :: atomic { followerMissed[f] -> followerMissed[f] = false; followerSees[f] = false; campaigns[f] = true;
#ifndef OMIT_lostConnection
       rests[f] = false
#endif
     }
  :: atomic { !leaderRests && !leaderSees[f] -> isActive[f] = false }
  :: atomic { beats[f] ? rests[f] -> campaigns[f] = false; isActive[f] = true;
       if :: !rests[f] -> lacksEntries[f] = false; calls[f] = true :: else fi }
  :: atomic { calls[f] -> calls[f] = false; leaderRests = false }
  :: atomic { campaigns[OTHER(f)] && rests[f] -> rests[f] = false;
#ifndef OMIT_wokenFollower
       calls[f] = up[f]
#endif
     }
  /* Beside a resting leader, a connected follower has all entries and begins no election. Any other follower looks for a leader. */
  :: atomic { leaderRests && SETTLED(f) -> assert((up[f] -> rests[f] && !lacksEntries[f] : !rests[f])) }
  od
}
