/*
 * Clients compete for one lock on three independent nodes. Spin checks every
 * reachable state for two simultaneous holders and for tokens that do not increase.
 * README.md maps the model to the code.
 *
 * scripts/model.sh sets the sizes. It also disables one rule at a time and expects a
 * violation.
 */

#define NODES 3
#define MAJORITY 2

#ifndef CLIENTS
#define CLIENTS 2
#endif
#ifndef ACQUISITIONS
#define ACQUISITIONS 2 /* per client */
#endif
#ifndef ROUNDS
#define ROUNDS 3 /* per client: first proposals, token raises and renewals */
#endif
#ifndef TOKENS
#define TOKENS 4 /* number of distinct tokens */
#endif
#ifndef RESTARTS
#define RESTARTS 0
#endif

/*
 * The network. A request goes to all nodes and may reach each of them at any time,
 * repeatedly or never, so the model records only that it was sent. Requests are
 * numbered by client, then in send order.
 */
#define REQUESTS (CLIENTS * ROUNDS)
#define NONE REQUESTS
#define clientOf(r) ((r) / ROUNDS)

typedef Request {
  byte token;       /* 0: not sent, or can no longer have an effect */
  byte acquisition; /* the client's acquisition, from 1; stands for the owner ID */
  bit renewal
}
Request request[REQUESTS + 1];

mtype = { voting, waiting, learning };

typedef Node {
  byte last;    /* the latest token */
  byte hold;    /* the latest request received from the holder, or NONE */
  bit repaired; /* that request restored the hold on this node */
  mtype state;
  bit told      /* the node has reported its latest token to a learning node */
}
Node node[NODES];

typedef Client {
  byte rounds;      /* number of rounds started */
  byte acquisition; /* the current acquisition, from 1; 0 before the first */
  byte token;       /* the greatest token proposed */
  byte now;         /* the request from which the lease's validity counts; NONE: expired */
  byte lost;        /* votes in flight from nodes that have since lost the hold */
  bit granted;      /* the current acquisition was granted */
  byte elder;       /* number of rounds started before the latest restart */
  byte floor        /* the greatest token granted when the latest round started */
}
Client client[CLIENTS];

byte highest;  /* the greatest token granted */
byte restarts;

#define free(n) (node[n].hold == NONE)
#define latest(c) ((c) * ROUNDS + client[c].rounds - 1)
#define holds(c) (client[c].granted && client[c].now != NONE)

/* Rule: an owner ID serves one acquisition and is not reused after its release. */
#ifndef OWNER_REUSED
#define sameOwner(r, s) (clientOf(r) == clientOf(s) && request[r].acquisition == request[s].acquisition)
#define released(r) (request[r].acquisition < client[clientOf(r)].acquisition)
#else
#define sameOwner(r, s) (clientOf(r) == clientOf(s))
#define released(r) (client[clientOf(r)].acquisition > 1)
#endif

/* Rule: only votes of the latest round count, and a repair is not a vote. */
#ifndef OLDER_VOTES
#define vote(n, c) (node[n].hold == latest(c) && !node[n].repaired)
#else
#define vote(n, c) (!free(n) && sameOwner(node[n].hold, latest(c)))
#endif
#define votes(c) (vote(0, c) + vote(1, c) + vote(2, c) + client[c].lost)

#include "canonical.pml"

/*
 * The lease of client c expires by the client's own clock. Repairs that are still in
 * flight are past their NotAfter, so nodes refuse them.
 */
inline over(c) {
  client[c].now = NONE;
#ifndef TOKEN_TWICE
  client[c].lost = 0;
#endif
  d_step {
    for (k : 0 .. REQUESTS - 1) {
      if
      :: clientOf(k) == c && request[k].renewal -> request[k].token = 0; request[k].renewal = 0
      :: else
      fi
    }
    k = 0
  }
}

/* Expire the leases granted before the latest restart and not renewed since. */
inline outlive(i) {
  for (i : 0 .. CLIENTS - 1) {
    if
    :: client[i].now < i * ROUNDS + client[i].elder -> over(i)
    :: else
    fi;
    client[i].elder = 0
  }
  i = 0
}

/* Node n loses its hold. Its vote for that hold may still be in flight. */
inline drop(n) {
  if
  :: !free(n) && client[clientOf(node[n].hold)].now != NONE && vote(n, clientOf(node[n].hold)) ->
       client[clientOf(node[n].hold)].lost++
  :: else
  fi;
  node[n].hold = NONE;
  node[n].repaired = 0
}

/* Delivers request r to node n. */
proctype message(byte r; byte n) {
end:
  do
  :: atomic { /* a proposal */
       node[n].state == voting && !request[r].renewal && request[r].token > node[n].last &&
       (free(n) || sameOwner(r, node[n].hold)) ->
         printf("a node votes for request %d\n", r);
         node[n].last = request[r].token;
         node[n].hold = (free(n) || node[n].hold < r -> r : node[n].hold); /* a hold is never shortened */
         canonical()
     }
  :: atomic { /* a renewal of the owner's hold */
       request[r].renewal && !free(n) && sameOwner(r, node[n].hold) && r > node[n].hold ->
         printf("a node renews for request %d\n", r);
         node[n].hold = r;
         node[n].repaired = 0;
         canonical()
     }
  :: atomic { /* a repair, which neither checks nor lowers the latest token */
       request[r].renewal && free(n) && node[n].state == voting ->
         printf("a node is repaired by request %d\n", r);
         node[n].hold = r;
         node[n].repaired = 1;
         node[n].last = (request[r].token > node[n].last -> request[r].token : node[n].last);
         canonical()
     }
  od
}

proctype server(byte n) {
  byte i;
end:
  do
  :: atomic { /* a release arrives */
       !free(n) && released(node[n].hold) ->
         printf("a node frees request %d: released\n", node[n].hold);
         drop(n);
         canonical()
     }
  :: atomic { /* the hold expires; the lease expires first unless clocks step */
       !free(n) ->
         printf("a node frees request %d: expired\n", node[n].hold);
         i = node[n].hold;
         drop(n);
#ifndef CLOCKS_STEP
         if
         :: i >= client[clientOf(i)].now -> over(clientOf(i))
         :: else
         fi;
#endif
         i = 0;
         canonical()
     }
#if RESTARTS
  :: atomic { /* the node restarts, with or without its data; one node at a time */
       restarts < RESTARTS && node[0].state == voting && node[1].state == voting && node[2].state == voting ->
         restarts++;
         if
         :: drop(n); node[n].last = 0
         :: true
         fi;
#ifndef NO_QUARANTINE
         node[n].state = waiting;
#endif
         for (i : 0 .. CLIENTS - 1) { client[i].elder = client[i].rounds }
         i = 0;
         canonical()
     }
  :: atomic { /* MaxTTL has passed since the restart */
       node[n].state == waiting ->
         node[n].state = learning;
#ifndef FLOOR_EARLY
         outlive(i);
#endif
         canonical()
     }
  :: atomic { /* this node reports its latest token to the learning node */
       node[n].state == voting && !node[n].told &&
       (node[0].state == learning || node[1].state == learning || node[2].state == learning) ->
         for (i : 0 .. NODES - 1) {
           if
           :: node[i].state == learning && node[i].last < node[n].last ->
#ifndef NO_FLOOR
                node[i].last = node[n].last
#endif
           :: else
           fi
         }
         node[n].told = 1;
         i = 0;
         canonical()
     }
  :: atomic { /* the node votes again once all others have reported */
       node[n].state == learning && node[0].told + node[1].told + node[2].told == MAJORITY ->
#ifdef FLOOR_EARLY
         outlive(i);
#endif
         node[n].state = voting;
         for (i : 0 .. NODES - 1) { node[i].told = 0 }
         i = 0;
         canonical()
     }
#endif
  od
}

/* send starts a round of client c. The round's validity counts from here. */
inline send(c, isRenewal) {
  client[c].rounds++;
  client[c].lost = 0;
#ifdef CLOCKS_STEP
  client[c].floor = highest;
#endif
  request[latest(c)].token = client[c].token;
  request[latest(c)].acquisition = client[c].acquisition;
  request[latest(c)].renewal = isRenewal;
  printf("client %d sends request %d: acquisition %d, token %d, renewal %d\n", c, latest(c), client[c].acquisition, client[c].token, isRenewal)
}

proctype user(byte c) {
  byte token;
end:
  do
  :: atomic { /* propose a new token, in this acquisition or in a new one that releases it */
       client[c].rounds < ROUNDS && client[c].token < TOKENS &&
       (client[c].acquisition < ACQUISITIONS || !client[c].granted) ->
         if
         :: client[c].acquisition < ACQUISITIONS -> client[c].acquisition++; client[c].granted = 0
         :: client[c].acquisition > 0 && !client[c].granted
         fi;
         select (token : client[c].token + 1 .. TOKENS);
         client[c].token = token;
         send(c, 0);
         client[c].now = latest(c);
         token = 0;
         canonical()
     }
  :: atomic { /* a majority grants the lock */
       client[c].now != NONE && !client[c].granted && votes(c) >= MAJORITY ->
         printf("client %d wins\n", c);
         client[c].granted = 1;
#ifndef CLOCKS_STEP
         assert(client[c].token > highest);
         for (token : 0 .. CLIENTS - 1) { assert(token == c || !holds(token)) }
         token = 0;
#else /* even if clocks step, the token exceeds all that were granted before this round */
         assert(client[c].token > client[c].floor);
#endif
         highest = (client[c].token > highest -> client[c].token : highest);
         canonical()
     }
  :: atomic { /* renew */
       client[c].rounds < ROUNDS && holds(c) && client[c].now == latest(c) ->
         send(c, 1);
         canonical()
     }
  :: atomic { /* a majority confirms the renewal */
       holds(c) && client[c].now != latest(c) && votes(c) >= MAJORITY ->
         printf("client %d has renewed\n", c);
         client[c].now = latest(c);
         canonical()
     }
#ifdef TOKEN_TWICE /* Rule: a token is proposed once. */
  :: atomic { client[c].now == NONE && !client[c].granted && client[c].rounds > 0 -> client[c].now = latest(c) }
#endif
  od
}

init {
  byte i, j;
  atomic {
    for (i : 0 .. NODES - 1) {
      node[i].hold = NONE;
      node[i].state = voting;
      run server(i);
      for (j : 0 .. REQUESTS - 1) { run message(j, i) }
    }
    for (i : 0 .. CLIENTS - 1) {
      client[i].now = NONE;
      run user(i)
    }
    i = 0; j = 0
  }
}
