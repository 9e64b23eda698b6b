/*
 * State reduction. Equivalent states are merged so that an exhaustive search is
 * feasible. Nodes are interchangeable, so they are kept sorted. Requests that no
 * node would accept any more are cleared.
 */

#define before(a, b) ( \
  node[a].last != node[b].last -> node[a].last < node[b].last : ( \
  node[a].hold != node[b].hold -> node[a].hold < node[b].hold : ( \
  node[a].state != node[b].state -> node[a].state < node[b].state : \
  node[a].repaired + 2 * node[a].told < node[b].repaired + 2 * node[b].told)))

hidden byte k, x;

#define swap(field, a, b)  x = node[a].field; node[a].field = node[b].field; node[b].field = x

inline order(a, b) {
  if
  :: before(b, a) ->
       swap(last, a, b); swap(hold, a, b); swap(repaired, a, b); swap(state, a, b); swap(told, a, b)
  :: else
  fi
}

#define tooLow(r) (request[r].token <= node[0].last && request[r].token <= node[1].last && request[r].token <= node[2].last)
#define unknown(r) (node[0].hold != r && node[1].hold != r && node[2].hold != r && \
  client[clientOf(r)].now != r && latest(clientOf(r)) != r)

inline canonical() {
  d_step {
    for (k : 0 .. REQUESTS - 1) {
      if
      :: !request[k].renewal && tooLow(k) -> request[k].token = 0
      :: else
      fi;
      if
      :: request[k].token == 0 && unknown(k) -> request[k].acquisition = 0
      :: else
      fi
    }
    order(0, 1); order(1, 2); order(0, 1);
    k = 0; x = 0
  }
}
