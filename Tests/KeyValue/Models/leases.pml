/* Read leases: the page "Read leases" of Tablet. Run it with tools/check-model.
 *
 * One holder and one key. Leaders change, the holder restarts, its replica lags, and its catalog lease runs out. Each notice and each
 * confirmation may arrive at any later moment, any number of times. A deposed leader commits nothing, so only its messages remain.
 * The model has no clocks: a write gets its time when it is proposed, and from then on the holder must not read without it.
 *
 * -DWITHOUT_name removes a rule of the module Mutants, and -DOMIT_name another one.
 */

#define NOTICES 3
#define WRITES 2

/* The notices of all leaders in the order of their stamps, from 1 on. */
byte count, index[NOTICES + 1];
bool hasKey[NOTICES + 1], ends[NOTICES + 1];
/* The holder has confirmed this one. An earlier confirmation tells a leader less. */
byte confirmed;

/* The log: its writes, and the roll. */
byte committed;
bool onRoll, rollEpoch;

/* The leader: the notice that its queued write awaits, and the first one that ends the lease. */
byte awaited, firstEnd;
bool isProposed, knowsHolder, knownEpoch, hasChanged;

/* The epoch in the catalog, and the one that the holder's catalog lease is for. */
bool epoch, seenEpoch, hasCatalogLease = true;

/* The holder. A grant is on its way while `answer` is not 0. */
byte applied, needed, newest, grant, lastEnd, answer;
bool isAsking, askedEpoch, leaseEpoch, hasRestarted;

#define MAX(a, b) (a > b -> a : b)

inline renew() {
  count++; index[count] = committed; hasKey[count] = (awaited > 0 || isProposed); ends[count] = (firstEnd > 0)
}

inline hear(n) {
  if :: ends[n] -> lastEnd = MAX(lastEnd, n) :: else fi;
  if
  :: n > newest ->
#ifndef WITHOUT_holdersAwaitTheLog
     if :: hasKey[newest] -> needed = index[n] :: else fi;
#endif
     newest = n
  :: else
  fi
}

inline deliver(n) { n <= count -> hear(n); confirmed = MAX(confirmed, n) }

active proctype leader() {
end:
  do
  :: d_step { count < NOTICES && awaited == 0 && !isProposed && committed < WRITES -> awaited = count + 1; renew() }
  :: d_step { (awaited > 0
#ifndef WITHOUT_writesAwaitHolders
       && (!knowsHolder || confirmed >= awaited)
#endif
       ) -> awaited = 0; isProposed = true }
  :: d_step { isProposed -> isProposed = false; committed++ }
  :: d_step { count < NOTICES && hasKey[count] && awaited == 0 && !isProposed -> renew() }
  /* It enrolls the holder, and grants the lease when the log has the roll. */
  :: d_step { count < NOTICES && isAsking && answer == 0 && firstEnd == 0 ->
       knownEpoch = (knowsHolder && knownEpoch || askedEpoch); knowsHolder = true; onRoll = true; rollEpoch = knownEpoch;
       renew(); answer = count }
  /* The table is global no more. */
  :: d_step { count < NOTICES && knowsHolder && firstEnd == 0 -> firstEnd = count + 1; renew() }
  :: d_step { firstEnd > 0 && confirmed >= firstEnd -> knowsHolder = false; firstEnd = 0 }
  /* It revokes the lease. */
  :: d_step { knowsHolder && !knownEpoch -> epoch = true }
  :: d_step { (knowsHolder && !knownEpoch
#ifndef WITHOUT_revocationsAskTheCatalog
       && epoch
#endif
#ifndef OMIT_waitForCatalogLease
       && (seenEpoch == epoch || !hasCatalogLease)
#endif
       ) -> knowsHolder = false; firstEnd = 0 }
  :: d_step { !knowsHolder -> onRoll = false; rollEpoch = false; knownEpoch = false }
  /* The next leader. A proposal that has not committed before is lost. */
  :: d_step { !hasChanged -> hasChanged = true; awaited = 0; firstEnd = 0; isProposed = false; knownEpoch = rollEpoch;
#ifdef WITHOUT_leadersAdoptHolders
       knowsHolder = false
#else
       knowsHolder = onRoll
#endif
     }
  od
}

active proctype holder() {
end:
  do
  :: d_step { deliver(1) }
  :: d_step { deliver(2) }
  :: d_step { deliver(3) }
  :: d_step { applied < committed -> applied++ }
  :: d_step { hasCatalogLease = false }
  :: d_step { hasCatalogLease = true; seenEpoch = epoch }
  :: d_step { !isAsking && hasCatalogLease && (grant <= lastEnd || leaseEpoch != seenEpoch) ->
       isAsking = true; askedEpoch = seenEpoch }
  :: d_step { answer > 0 -> hear(answer); grant = answer; leaseEpoch = askedEpoch;
#ifdef OMIT_overtakenGrant
       needed = index[answer];
#else
       needed = index[newest];
#endif
       answer = 0; isAsking = false; askedEpoch = false }
  :: d_step { !hasRestarted -> hasRestarted = true; applied = 0; needed = 0; newest = 0; grant = 0; lastEnd = 0; answer = 0;
       isAsking = false; askedEpoch = false; leaseEpoch = false }
  /* A read (I-NOTICE). */
  :: d_step { grant > lastEnd && hasCatalogLease && leaseEpoch == seenEpoch && !hasKey[newest] && applied >= needed ->
       assert(applied == committed && !isProposed) }
  od
}
