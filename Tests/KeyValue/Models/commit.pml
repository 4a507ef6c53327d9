/* The commit of one transaction over several tablets: "The end" on the page of Transactions. Run it with tools/check-model.
 *
 * Tablet 0 is the anchor, and tablet 1 the other participant. A split may divide either, which makes tablet 2 a third one.
 * Raft is taken as correct: a tablet is a log that survives, and a leader's memory that does not. A planned change of leaders
 * keeps both, so it is no step here. A request that was sent may arrive at any later time, any number of times, or never.
 *
 * -DWITHOUT_name removes the rule of that name in the module Mutants.
 */

#define TABLETS 3
#define ANCHOR 0
#define CHILD 2
#define UNSPLIT 3

mtype:Memory = { gone, open, binding, preparing, prepared, disowned };
mtype:Prepare = { absent, plain, bound };
mtype:Answer = { none, timed, failed, divided, unknown, aborted };
mtype:Phase = { first, second, deciding, over };

/* The leader's memory. `binding` and `preparing` have an entry on its way through the log. */
mtype:Memory memory[TABLETS];
/* The log. A time of 0 is none. */
mtype:Prepare ledger[TABLETS];
byte prepareTime[TABLETS], decision[TABLETS], listed[TABLETS], applied[TABLETS];
bool hasRun[TABLETS], isRefused[TABLETS];
/* The anchor has dropped some intents of the transaction, and keeps the others. */
bool isHalfDropped;
byte parent = UNSPLIT;

/* The gateway, and what it has sent. */
mtype:Phase phase = first;
mtype:Answer answer[TABLETS];
bool sentSecond, sentCommit, sentAbort[TABLETS];
/* What the client was told. */
byte acknowledged;
bool toldFailure;

/* Answers that a recovering tablet has got, and has yet to act on: the commit time, or `DROP`. */
#define DROP 9
byte learned[TABLETS];

#define takesPart(t) (t != CHILD || parent != UNSPLIT)
#define participants (parent == UNSPLIT -> 3 : 7)
#define later(a, b) (a > b -> a : b)
#define latestOfTwo later(prepareTime[0], prepareTime[1])
#define latest later(latestOfTwo, prepareTime[CHILD])
#define isListed(t, keeper) ((listed[keeper] >> t) & 1)
#define hasResolved(t, keeper) (!isListed(t, keeper) || ledger[t] == absent)
#define anyAnswer(a) (answer[0] == a || answer[1] == a || answer[CHILD] == a)
#define allAnswered (answer[0] != none && answer[1] != none && (phase == first || answer[CHILD] != none))

/* What reads rely on. From the moment that the commit is acknowledged or visible anywhere, each participant has applied it at
 * that time, or has it prepared no later. So a read at or after that time sees it or waits, and an earlier one never sees it. */
#define holds(t, time) (!takesPart(t) || applied[t] == time || (ledger[t] != absent && prepareTime[t] <= time))
#define isWhole(time) (time == 0 || (holds(0, time) && holds(1, time) && holds(CHILD, time) && !toldFailure \
  && !isHalfDropped))
/* The commit time is in a tablet's log, so a snapshot from clocks is no earlier (I-SNAPSHOT). */
#define isLogged(time) (time == 0 || time == latest)
#define isSafe (isWhole(acknowledged) && isWhole(applied[0]) && isWhole(applied[1]) && isWhole(applied[CHILD]) \
  && isLogged(acknowledged))

inline resolve(t, time) {
  if
  :: ledger[t] == absent -> skip
  :: else ->
    if
    :: time != DROP -> applied[t] = time
    :: else -> applied[t] = decision[t]
    fi;
#ifndef WITHOUT_participantsKeepDecisions
    if
    :: ledger[t] == bound && applied[t] != 0 && decision[t] == 0 -> decision[t] = applied[t]; listed[t] = 3
    :: else -> skip
    fi;
#endif
    ledger[t] = absent;
    memory[t] = gone
  fi
}

inline logPrepare(t) {
  if
  :: prepareTime[t] = 1
  :: prepareTime[t] = 2
  fi;
  if
  :: memory[t] == binding -> ledger[t] = bound; hasRun[t] = (t != CHILD)
  :: else -> ledger[t] = plain
  fi
}

inline release() {
  toldFailure = true;
  sentAbort[0] = true; sentAbort[1] = true; sentAbort[CHILD] = true;
  phase = over
}

proctype Tablet(byte t) {
end:
  do
  /* Prepares. The tablet refuses one that does not know of its split (I-SPLIT). */
  :: atomic { memory[t] == open && t != CHILD && parent != t && !isRefused[t] -> memory[t] = binding }
#ifdef WITHOUT_splitsEndBinding
  :: atomic { memory[t] == open && sentSecond -> memory[t] = binding }
#else
  :: atomic { memory[t] == open && sentSecond -> memory[t] = preparing }
#endif
  :: atomic { memory[t] == binding || memory[t] == preparing -> logPrepare(t); memory[t] = prepared }
  :: atomic { memory[t] == open && t != CHILD && parent == UNSPLIT -> parent = t; memory[CHILD] = open }

  /* The leader is lost, with or without the entry on its way; or it gives up a silent gateway. */
  :: atomic { memory[t] == binding || memory[t] == preparing -> logPrepare(t); memory[t] = disowned }
  :: atomic { memory[t] == open || memory[t] == binding || memory[t] == preparing -> memory[t] = gone }
  :: atomic { memory[t] == prepared -> memory[t] = disowned }

  /* The gateway's other requests. */
  :: atomic { t == ANCHOR && sentCommit && memory[t] == prepared -> decision[t] = latest; listed[t] = 7; memory[t] = disowned }
  :: atomic { ledger[t] != absent && acknowledged != 0 -> resolve(t, acknowledged) }
  :: atomic { ledger[t] != absent && sentAbort[t] -> resolve(t, DROP) }
  /* A spilled transaction is dropped in parts, and the leader may be lost after any of them. */
  :: atomic {
      t == ANCHOR && ledger[t] != absent && sentAbort[t] && decision[t] == 0 && !isHalfDropped ->
      isHalfDropped = true;
#ifndef WITHOUT_droppedPartsEndBinding
      ledger[t] = plain; learned[t] = 0;
#endif
      memory[t] = disowned
    }

  /* Recovery: a participant asks the anchor. */
  :: atomic { t != ANCHOR && ledger[t] != absent && learned[t] == 0 && decision[ANCHOR] != 0 -> learned[t] = decision[ANCHOR] }
  :: atomic {
      t != ANCHOR && ledger[t] != absent && learned[t] == 0 && decision[ANCHOR] == 0 &&
#ifndef WITHOUT_boundAnchorsStayPending
      ledger[ANCHOR] != bound &&
#endif
      (memory[ANCHOR] == gone || memory[ANCHOR] == disowned) -> learned[t] = DROP
    }

  /* Recovery: the anchor, which its gateway cannot commit any more, asks the participant that its prepare lists. */
  :: atomic { t == ANCHOR && ledger[t] == plain && memory[t] == disowned -> resolve(t, DROP) }
  :: atomic {
      t == ANCHOR && ledger[t] == bound && memory[t] == disowned && learned[t] == 0 &&
      memory[1] != binding && memory[1] != preparing ->
      if
      :: decision[1] != 0 -> learned[t] = decision[1]
#ifdef WITHOUT_recoveryTakesLatestTime
      :: decision[1] == 0 && ledger[1] == bound -> learned[t] = prepareTime[t]
#else
      :: decision[1] == 0 && ledger[1] == bound -> learned[t] = latestOfTwo
#endif
      :: else ->
#ifndef WITHOUT_inquiriesEndOpenTransactions
        memory[1] = (memory[1] == open -> gone : memory[1]);
#endif
        learned[t] = DROP
      fi
    }
  :: atomic { learned[t] != 0 -> resolve(t, learned[t]); learned[t] = 0 }

  /* A tablet that keeps a decision spreads it, and forgets it when all that it lists have resolved. */
  :: atomic { ledger[t] != absent && decision[0] != 0 && isListed(t, 0) -> resolve(t, decision[0]) }
  :: atomic { ledger[t] != absent && decision[1] != 0 && isListed(t, 1) -> resolve(t, decision[1]) }
  :: atomic {
      decision[t] != 0 && hasResolved(0, t) && hasResolved(1, t) && hasResolved(CHILD, t) -> decision[t] = 0; listed[t] = 0
    }

  /* The gateway hears of its binding prepare: from the retry table, by a refusal, by a settlement, or not at all. */
  :: atomic {
      phase == first && t != CHILD && answer[t] == none ->
      if
#ifdef WITHOUT_bindingPreparesRunOnce
      :: ledger[t] == bound -> answer[t] = timed
      :: memory[t] == gone -> answer[t] = failed
#else
      :: hasRun[t] -> answer[t] = timed
      :: !hasRun[t] && memory[t] == gone -> answer[t] = failed
#endif
      :: memory[t] == open && parent == t -> answer[t] = divided
      :: memory[t] == open -> isRefused[t] = true; answer[t] = failed
      :: answer[t] = unknown
      fi
    }
  /* After a split it prepares again, and may give up at any time. */
  :: atomic {
      phase == second && answer[t] == none ->
      if
      :: ledger[t] != absent -> answer[t] = timed
      :: answer[t] = failed
      fi
    }
  od
}

proctype Gateway() {
end:
  do
  :: atomic {
      (phase == first || phase == second) && allAnswered ->
      if
      :: anyAnswer(failed) -> release()
      :: !anyAnswer(failed) && anyAnswer(unknown) -> sentAbort[ANCHOR] = true; phase = over
      :: !anyAnswer(failed) && !anyAnswer(unknown) && anyAnswer(divided) -> sentSecond = true; phase = second
      :: else ->
        if
        :: phase == first -> acknowledged = latestOfTwo; phase = over
        :: else -> sentCommit = true; phase = deciding
        fi
      fi;
      answer[0] = none; answer[1] = none; answer[CHILD] = none
    }
  :: atomic { phase == deciding && listed[ANCHOR] == 7 -> acknowledged = decision[ANCHOR]; phase = over }
  :: atomic { phase == deciding && decision[ANCHOR] == 0 && applied[ANCHOR] == 0 -> sentCommit = false; release() }
  /* It dies. */
  :: atomic { phase != over -> phase = over; answer[0] = none; answer[1] = none; answer[CHILD] = none }
  od
}

init {
  atomic {
    memory[0] = open; memory[1] = open; memory[CHILD] = gone;
    ledger[0] = absent; ledger[1] = absent; ledger[CHILD] = absent;
    answer[0] = none; answer[1] = none; answer[CHILD] = none;
    run Tablet(0); run Tablet(1); run Tablet(CHILD); run Gateway()
  }
  if
  :: atomic { !isSafe -> assert(false) }
  /* When no step is left, recovery has left nothing behind. */
  :: timeout ->
    assert(ledger[0] == absent && ledger[1] == absent && ledger[CHILD] == absent);
    assert(decision[0] == 0 && decision[1] == 0 && decision[CHILD] == 0)
  fi
}
