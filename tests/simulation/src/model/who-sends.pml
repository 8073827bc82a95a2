/*
 * A model of claim, lease and log for the model checker Spin: one notification and three replicas.
 *
 * The simulator tries the orders of events that its seeds happen to produce. Spin tries all of them, but only in this
 * model. It checks two lines of the guarantee:
 *
 *   line 2   The notification is delivered if one replica runs.
 *   line 8   It is delivered twice only if a replica dies or pauses while it sends.
 *
 * The model has no clocks. A replica may take its turn at any moment, which covers every peer timeout, and a timeout
 * may fire whenever the pause or crash that it stands for is going on. Heartbeats may be late or lost without limit.
 * The model leaves out partitions and a receiver that answers too late, because line 8 allows duplicates there.
 *
 * The code is in lease-board.ts and claims.ts of the cluster, and in notify.ts of the alertmanager's core.
 * who-sends.system.test.ts runs Spin, also with each WITHOUT_ switch, which removes one rule and must be refuted.
 */

/*
 * A run has at most this many crashes, pauses, lost messages and failed requests. With two, even a short pause of the
 * sending replica causes no duplicate, and the model checks that. With three it can, as line 8 allows.
 */
#define FAULTS 2

/* Replicas are numbered by their position. A set of replicas is a byte with one bit for each. */
#define FIRST 0
#define ONLY(replica) (1 << (replica))
#define OTHERS (7 & ~ONLY(me))
#define HAS(set, replica) (((set) & ONLY(replica)) != 0)
#define ADD(set, replica) set = set | ONLY(replica)
#define REMOVE(set, replica) set = set & ~ONLY(replica)

mtype:step = { waiting, claiming, sending, awaitingReceipts, done };
/* After a short pause the others only take its silence for consent. After a long one they count it as absent. */
mtype:health = { running, catchingUp, shortPause, longPause, dead };

typedef Replica {
  mtype:step step = waiting;
  mtype:health health = running;
  bool isLogged;    /* Its notification log has the entry. */
  bool mustClaim;   /* It has to ask even if it is the first. */
  bool isClaimVoid; /* It has paused since it asked, so the answers may be outdated. */
  byte holders;     /* The peers that hold the lease, as far as it knows. */
  byte absent;      /* The peers whose heartbeats it misses. */
  byte awaited;     /* The peers whose answer or receipt it waits for. */

  /* The messages on their way to it, as sets of their senders. They arrive in any order. */
  byte claims, consents, refusals, entries;
}

Replica replicas[3];
byte faultsLeft = FAULTS;
byte deliveries;
bool isDuplicateAllowed;

#define ME replicas[me]
#define PEER(peer) replicas[peer]
#define IS_UP(replica) (replicas[replica].health == running || replicas[replica].health == catchingUp)
#define IS_SENDING(replica) (replicas[replica].step == sending || replicas[replica].step == awaitingReceipts)
#define HOLDS_LEASE(replica) (replicas[replica].step == claiming || IS_SENDING(replica))
#define INBOX (ME.claims | ME.consents | ME.refusals | ME.entries)
#ifdef WITHOUT_END_OF_LEASE
#define IS_LEASE_FREE (ME.holders == 0)
#else
#define IS_LEASE_FREE ((ME.holders & ~ME.absent) == 0) /* An absent replica holds nothing. */
#endif
#define MAY_DECIDE (ME.health == running)
#define NEXT ((me + 1) % 3)
#define LAST ((me + 2) % 3)

/* Clears what no longer matters. That changes no behaviour, and saves Spin most states. */
inline forget(replica) {
  if
  :: PEER(replica).step != claiming ->
       PEER(replica).consents = 0; PEER(replica).refusals = 0; PEER(replica).isClaimVoid = false
  :: else
  fi;
  if
  :: PEER(replica).isLogged || PEER(replica).health == dead ->
       PEER(replica).holders = 0; PEER(replica).mustClaim = false
  :: else -> PEER(replica).mustClaim = PEER(replica).mustClaim && replica == FIRST
  fi;
  if
  :: PEER(replica).health == dead ->
       PEER(replica).step = done; PEER(replica).isLogged = false; PEER(replica).absent = 0;
       PEER(replica).awaited = 0; PEER(replica).claims = 0; PEER(replica).entries = 0
  :: else
  fi
}

/* One indivisible step of a replica, which is possible while the condition holds. */
#define WHEN(condition, action) d_step { condition -> action; forget(0); forget(1); forget(2) }

/* ---- What a replica decides ---- */

/* Absent peers are asked too, but not waited for. Answers to an earlier claim are ignored. */
inline claim() {
  ME.step = claiming;
  ME.isClaimVoid = false;
  ME.consents = 0;
  ME.refusals = 0;
  ME.awaited = OTHERS & ~ME.absent;
  ADD(PEER(NEXT).claims, me);
  ADD(PEER(LAST).claims, me)
}

inline standBack() {
  ME.step = waiting;
  ME.mustClaim = true;
  ME.awaited = 0
}

/* The log is read in the same step in which the request leaves. */
inline decide() {
  ME.step = (ME.isLogged -> done : sending)
}

inline deliver() {
  deliveries++;
  assert(deliveries == 1 || isDuplicateAllowed);
  ME.isLogged = true;
  ADD(PEER(NEXT).entries, me);
  ADD(PEER(LAST).entries, me);
  ME.step = awaitingReceipts;
#ifndef WITHOUT_RECEIPTS
  ME.awaited = OTHERS & ~ME.absent
#endif
}

/* Of two replicas that claim at once, the one with the lower position wins. */
inline answer(peer) {
  REMOVE(ME.claims, peer);
  if
  :: IS_SENDING(me) || (ME.step == claiming && !ME.isClaimVoid && me < peer) ->
       ADD(PEER(peer).refusals, me)
  :: else ->
       ADD(PEER(peer).consents, me);
       ADD(ME.holders, peer);
       if
       :: ME.step == claiming -> standBack()
       :: else
       fi
  fi
}

/* ---- What a replica learns from one peer ---- */

#define IS_IN_FLIGHT(peer) (HAS(INBOX, peer) || HAS(PEER(peer).claims | PEER(peer).entries, me))
#ifdef WITHOUT_ANSWER_OF_FIRST
#define MAY_STAY_SILENT(peer) true
#else
#define MAY_STAY_SILENT(peer) (peer != FIRST)
#endif

inline hearFrom(peer) {
  if
  :: WHEN(IS_UP(me) && HAS(ME.claims, peer), answer(peer))
  :: WHEN(IS_UP(me) && HAS(ME.consents, peer), REMOVE(ME.consents, peer); REMOVE(ME.awaited, peer))
  :: WHEN(IS_UP(me) && HAS(ME.refusals, peer), ADD(ME.holders, peer); standBack())
  /* The receipt arrives at once. If it took longer, the sender would only hold the lease for longer. */
  :: WHEN(IS_UP(me) && HAS(ME.entries, peer),
       REMOVE(ME.entries, peer);
       ME.isLogged = true;
       if
       :: PEER(peer).step == awaitingReceipts -> REMOVE(PEER(peer).awaited, me)
       :: else
       fi)

  /* A heartbeat no longer lists the lease. */
  :: WHEN(IS_UP(me) && IS_UP(peer) && HAS(ME.holders, peer) && !HOLDS_LEASE(peer), REMOVE(ME.holders, peer))

  /* Its heartbeats have stopped. Timeouts only count once everything that has arrived was read. */
  :: WHEN(IS_UP(me) && (PEER(peer).health == longPause || PEER(peer).health == dead) &&
              !HAS(INBOX | ME.absent, peer),
       ADD(ME.absent, peer); REMOVE(ME.awaited, peer))

  /* Half a second of silence is consent. The first replica has to answer, because it sends without a claim. */
  :: WHEN(IS_UP(me) && ME.step == claiming && HAS(ME.awaited, peer) && !IS_UP(peer) && !HAS(INBOX, peer) &&
              MAY_STAY_SILENT(peer),
       REMOVE(ME.awaited, peer))

  /* A claim or a log entry is repeated if it, or the answer to it, was lost. */
  :: WHEN(IS_UP(me) && HAS(ME.awaited, peer) && PEER(peer).health != dead && !IS_IN_FLIGHT(peer),
       if
       :: ME.step == claiming -> ADD(PEER(peer).claims, me)
       :: else -> ADD(PEER(peer).entries, me)
       fi)
  fi
}

/* ---- Faults ---- */

inline lose(messages, peer) {
  WHEN(faultsLeft > 0 && HAS(messages, peer), faultsLeft--; REMOVE(messages, peer))
}

inline loseMessageFrom(peer) {
  if
  :: lose(ME.claims, peer)
  :: lose(ME.consents, peer)
  :: lose(ME.refusals, peer)
  :: lose(ME.entries, peer)
  fi
}

inline stop(how) {
  WHEN(faultsLeft > 0 && IS_UP(me),
    faultsLeft--;
    ME.health = how;
    isDuplicateAllowed = isDuplicateAllowed || (how != shortPause && IS_SENDING(me)))
}

inline wake() {
#ifndef WITHOUT_CLAIM_AFTER_PAUSE
  if
  :: ME.health == longPause -> ME.mustClaim = true; ME.isClaimVoid = (ME.step == claiming)
  :: else
  fi;
#endif
  ME.health = catchingUp
}

/* The barrier: before it decides anything, a replica that has paused reads its input and compares logs. */
#define CAN_COMPARE(peer) (IS_UP(peer) || HAS(ME.absent, peer))
inline catchUp() {
  ME.isLogged = ME.isLogged || (IS_UP(NEXT) && PEER(NEXT).isLogged) || (IS_UP(LAST) && PEER(LAST).isLogged);
  REMOVE(PEER(NEXT).absent, me);
  REMOVE(PEER(LAST).absent, me);
  ME.health = running
}

active [3] proctype replica() {
  byte me = _pid;
end:
  do
  :: WHEN(MAY_DECIDE && ME.step == waiting && IS_LEASE_FREE && !ME.isLogged,
       if
       :: me == FIRST && !ME.mustClaim -> decide()
       :: else -> claim()
       fi)
  :: WHEN(MAY_DECIDE && ME.step == claiming && ME.awaited == 0,
       if
       :: ME.isClaimVoid -> claim()
       :: else -> decide()
       fi)
  :: WHEN(IS_UP(me) && ME.step == sending, deliver())
  :: WHEN(IS_UP(me) && ME.step == awaitingReceipts && ME.awaited == 0, ME.step = done)
  :: hearFrom(NEXT)
  :: hearFrom(LAST)

  :: WHEN(faultsLeft > 0 && IS_UP(me) && ME.step == sending, faultsLeft--; standBack()) /* The request fails. */
  :: loseMessageFrom(NEXT)
  :: loseMessageFrom(LAST)
  :: stop(shortPause)
  :: stop(longPause)
  :: stop(dead)
  :: WHEN(ME.health == shortPause || ME.health == longPause, wake())
  :: WHEN(ME.health == catchingUp && INBOX == 0 && CAN_COMPARE(NEXT) && CAN_COMPARE(LAST), catchUp())
  od
}

/* `timeout` is true when nothing else can happen any more. */
active proctype person() {
end:
  timeout -> assert(deliveries > 0 || !(IS_UP(0) || IS_UP(1) || IS_UP(2)))
}
