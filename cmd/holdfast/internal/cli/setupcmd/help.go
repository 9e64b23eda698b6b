package setupcmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const doctorHelp = `Doctor checks a store's settings and state for problems that could lose or
refuse locks. It explains each risk and prints the setting to change. Its only
write is to acquire, renew and release a few locks named holdfast:doctor*. On S3
it also tests conditional writes on a scratch object.`

const doctorExamples = `  holdfast doctor --store redis://redis.example
  holdfast doctor --json | jq -r 'select(.severity == "critical").found'

  # For cron, print nothing if all checks pass.
  holdfast doctor --quiet`

const doctorNotes = `Doctor checks eviction, persistence, replication, free space, clocks and
permissions. For Sentinel, Redis Cluster and MongoDB, it also checks that the
URL's ttl, or 30s, outlasts a failover. It sees one moment from one machine, and
cannot tell how your programs use their locks. A proxy in front of Redis is
always unchecked.

Severities:
  CRITICAL   locks can be lost or refused in the current state
  WARNING    a fault, such as a restart, would lose or refuse locks
  unchecked  this user may not run the check, or the server does not tell

With --json, each finding is one line: an object with check, severity, node,
found, risk, remedy and settings, a list of {where, line}.

Exit codes (0 to 3 follow the convention of monitoring plugins):
    0  all checks passed
    1  at least one warning
    2  at least one critical finding
    3  some checks could not run
   64  invalid flag or value
   69  the store is unreachable
   77  the store refused the request`

const initHelp = `Init prepares a store and checks that it can grant locks. It is safe to repeat,
to interrupt, and to run while locks are held. On PostgreSQL, it also closes the
tables to PUBLIC and the roles anon and authenticated.`

const initExamples = `  holdfast init --store redis://redis.example
  holdfast init --print --store postgres://app@db.example/shop >holdfast.sql
  holdfast init --print --store kubernetes://jobs | kubectl apply -f -
  holdfast init --new-quorum --store redlock://r1.example,r2.example,r3.example`

const initNotes = `Exit codes:
  0   the store is ready
  64  usage error
  69  the store is unreachable
  77  the store refused, or the quorum is not new`

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "setup", Short: "Preparing a database, a namespace or Redlock servers", Text: setupTopic},
}

const setupTopic = `Holdfast init creates the files, tables or nodes that the first lock would
create. If your PostgreSQL or MySQL user may not create tables, --print writes
the statements and grants for an administrator. It does not connect to the
server. MySQL's grants are for USER@'%'; replace the % if the account has
another host.

For Kubernetes, --print writes a Role, and a RoleBinding for the service account
in --account, or else for "default". For S3, it writes a policy for a user or
role, or with --account ARN a bucket policy. On both, each --lock NAME names a
lock, election, job or latch, and the account may then change no others. Init
does not create a namespace or a bucket. MongoDB needs no preparation.

The servers of a new quorum (redlock://) look like servers that lost their data,
so they start in quarantine. Init waits until that ends, 5m30s by default.
--new-quorum skips the wait. Use it only if you know that no lock is held. It
fails if a server does not reply or has been in use.`
