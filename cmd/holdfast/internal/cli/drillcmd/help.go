package drillcmd

const drillHelp = `Drill keeps taking locks of its own while you restart the store or fail it over,
and then reports what that did to them. It causes no fault, touches no other
lock, and releases its locks when it ends. Go on until every stopped server has
been back for a minute, and then press Ctrl-C.`

const drillExamples = `  holdfast drill --store redis://proxy.example --for 5m
  holdfast drill --for 5m --json --quiet > result.json

  # Try the TTL that an earlier drill advised.
  holdfast drill --ttl 75s`

const drillNotes = `A drill tests only mutexes, through this release's clients from a URL.

After a plain SENTINEL FAILOVER, your own go-redis client can admit a second
holder while the drill finds nothing. A long move of a Redis Cluster's slot
spares mutexes, but ends read-write locks and permits. In a cluster with more
than eight masters, some get no lock. etcd restarts all TTLs after an outage, so
avoid stranded locks there with a TTL that outlasts the pause.

Give --name if the URL has tokens=redisson, where each name leaves a key
forever. If a Role or a bucket policy lists its locks, give holdfast init
--print a --lock for each of drill:1 to drill:8, and use --name drill.

The result:
  longest pause     the longest interruption: a time in which requests failed,
                    or took more than 1s (2s on Kubernetes, S3 and MongoDB)
  leases lost       leases that ended before their holder released them
  second holders    leases that were valid together with another of their name
  tokens gone back  grants whose token did not exceed that of an earlier one
  locks stranded    locks without a live holder that the store still had 5s
                    after it had recovered

The load is fixed: five clients, one or two new ones each second, 26 names, and
about 70 calls a second. On Kubernetes, S3 and MongoDB, it is three clients, new
ones every 10s, the names NAME:1 to NAME:8, and about 5 calls a second.
On PostgreSQL, that takes 5 to about 15 connections, and a few for new clients.

Exit codes (0 to 3 are like those of doctor):
    0  the locks came through the interruptions of this run
    1  a lease was lost, a lock was stranded, or the store did not recover
    2  a lock had a second holder, or a token went back
    3  the drill cannot tell, and says why, as when it saw no interruption
   64  invalid flag or value
   69  the store is unreachable
   75  another drill has the same --name
   77  the store refused the request`
