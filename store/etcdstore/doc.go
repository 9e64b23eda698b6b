// Package etcdstore keeps locks in etcd 3.4 or later. Importing it registers the URL
//
//	etcd://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...][/PATH][?PARAMETERS]
//
// The parameters are prefix, timeout, password_file, tls, tls_ca, tls_cert, tls_key,
// tls_server_name and tls_insecure. See docs/stores/etcd.md. With one address, the client replaces
// a connection that stays silent after a timeout while a new one answers.
//
// Without a path, a name means the same lock as in "etcdctl lock" and
// concurrency.NewMutex. With the path /locks, the name "a" means their "/locks/a".
// Those mutexes also exclude the readers and writers of a [holdfast.RWMutex], and
// the holders of a [holdfast.Semaphore].
// Waiting clients are served in order of arrival, and tokens are etcd revisions.
//
// # Connections
//
// The client uses the first member that replies, and leaves a member that fails, stays silent or
// has no leader. One address, such as a load balancer's, works too.
//
// Connections go through HTTPS_PROXY, even without TLS, unless NO_PROXY has the host. The proxy
// then resolves the name, which counts as one member.
//
// On some old servers, such as 3.4.23, a client that you pass to [New] cannot replace an expired
// auth token, so use a URL there.
//
// # Limits
//
// A lock changes hands more slowly as its queue grows.
//
// On a full cluster, holders can renew and release, but whatever writes a key gives ErrRefused.
//
// "ls" reads the names of all keys under the prefix, so use a path on a cluster with much other
// data.
//
// Acquiring "a" reads the keys of all locks named a/…. If your own data has a key directly under
// a/, the call gives ErrKind and leaves the key alone.
//
// "run --every" can be due up to a second late, and after an election it depends on the clients'
// clocks.
//
// # Sharing locks
//
// To Holdfast, the locks of etcdctl and concurrency.Mutex are mutexes without a token. Such a mutex
// waits until all earlier permits are released. While it is held or awaited, new calls for permits
// get ErrKind.
//
// The RWMutex of etcd's package experimental/recipes is not shared, and its keys give ErrKind.
//
// # Differences from etcd's clients
//
//   - A token is the revision at which the holder joined the queue, but ETCD_LOCK_REV and
//     Mutex.Header can give a later revision. Do not fence one resource with both. After
//     one token with an epoch, the resource rejects all of etcd's revisions.
//   - etcd's clients are not notified of a revocation. "holdfast unlock --now" frees their
//     lock, but does not stop their work.
//   - Goroutines of one Holdfast client exclude each other, and have one entry in the queue
//     between them. Mutexes of one etcd session do not exclude each other.
//   - When etcd's clients ask for a, they also wait for a holder of a/b. Holdfast does not.
//
// # Lease checkpoints
//
// If you have turned on etcd's lease checkpoints, keep the TTL of renewed locks at five minutes or
// less. A change of leader could otherwise undo a renewal. Holdfast does not need the checkpoints.
package etcdstore
