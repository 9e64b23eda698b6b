// Package zkconn connects to ZooKeeper, and knows how long the connection's session is certain to
// last. It knows no lock; package zkstore builds those from its requests.
//
// # The problem
//
// A session is a client's registration with the servers. It outlives a network connection, but
// the leader expires it after a session timeout without news of the client, and then deletes its
// ephemeral nodes, which frees its locks. The client library hides both events. Suppose that a
// request to create a lock's node is waiting when the connection breaks. Left to reconnect, the
// library would send it later, possibly in a new session, and ahead of the watches that it
// restores. The store could then tell neither which session owns a node, nor whether it has seen
// every deletion. The library does not say how long a session has left, either.
//
// # The rule
//
// A [Conn] is one network connection to one server, and never reconnects. When it fails, its
// requests and watches end with it. The caller then passes it to [Dialer.Connect], which resumes
// its session on a new Conn, or reports that the session has expired and starts another. The
// servers may have been restored from a backup in between, so the caller compares the nodes of a
// resumed session, from [Conn.Ephemerals], with its own.
//
// # What it needs
//
// A [Dialer] has the servers, the credentials, two timeouts (of the session and of a request), a
// clock, a group for goroutines, and three callbacks: for a changed node, an expired session, and
// the limit of a burst. The caller runs [Conn.Heartbeat] for each Conn, and decides when to
// connect again: zkstore does so for the next call, or at once if the session has nodes.
//
// # What it decides
//
// Which server comes next. Connect tries them in turn, and that of the failed connection last. It
// gives a silent server a third of the request timeout, or half with two servers. Each silent
// server doubles the limit for the next. If a server answers a resumed session with another ID, as
// ClickHouse Keeper does, the old session counts as expired
// (TestReplyWithAnotherSessionEndsTheOldOne in zkstore). Keeper is still unsupported, because reads
// on its followers do not keep a session alive.
//
// When a connection has failed. It fails on a network error, after a quarter of the session
// timeout without data, and when a write has an unknown outcome, so that the write cannot run
// after a later request. It also fails if a heartbeat does, if [Conn.Validity] finds less than a
// quarter of the session timeout left, or if access is denied after the password file has changed.
// [Conn.Classify] turns the error of a request into one of package driver.
//
// Whether a silent connection ends sooner. A hold with a short TTL cannot wait for that quarter,
// so its owner calls [Conn.FailIfDead], which starts a trial session on the same server. If that
// succeeds and the connection is still silent 250 ms later, the connection fails. A server that is
// merely slow answers the waiting request first, so its clients keep their connections, unless
// localSessionsEnabled lets it start the session without a write.
//
// How long the session lasts. Heartbeats are reads, which a follower answers even when it is cut
// off from the leader, and the leader hears of a follower's clients only every half tick, the
// servers' unit of time. [Conn.Validity] therefore relies on a heartbeat only once a write, sent at
// least a quarter of the session timeout after the reply, has been committed
// (TestFollowerCutOffFromLeader in zkstore).
//
// How many attempts a burst starts with. A session's requests share one ordered connection, so the
// engine limits the attempts to acquire that are in flight; see its package pacer, and
// TestSlowServerServesBurst. A burst starts with 32, or with one for each 100 µs of the
// connection's quickest write, up to 1,024. A slow server would look distant, so the login also
// sends eight reads at once, and the time that they add lowers the limit. If it does, up to three
// heartbeats repeat those reads.
//
// Which requests are shared. [Conn.Write] combines concurrent writes into one transaction, and
// repeats each alone if that is rejected. [Conn.Watch] sets one watch for all who wait for a node.
package zkconn
