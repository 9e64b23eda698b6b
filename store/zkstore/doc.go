// Package zkstore keeps locks in ZooKeeper 3.6 or later. It shares them with Curator's
// InterProcessMutex, InterProcessReadWriteLock and InterProcessSemaphoreV2, kazoo's locks
// and go-zookeeper's Lock.
//
// Importing the package registers the schemes zookeeper and zk with [holdfast.Open]:
//
//	zookeeper://[USER:PASSWORD@]HOST[:PORT][,HOST[:PORT]...][/PATH][?PARAMETERS]
//
// The parameters are session_timeout, timeout, password_file, tls, tls_ca, tls_cert,
// tls_key, tls_server_name and tls_insecure. The lock NAME is the node PATH/NAME.
//
// A client's locks end with its ZooKeeper session. After a crash, they are therefore
// free after the session timeout, whatever their TTL.
//
// # Other libraries
//
// A token is a zxid. Tokens and minimum holds apply only to Holdfast's clients. A client
// has one entry in the queue, however many of its goroutines wait.
//
// A revocation notifies a Curator lock that has called makeRevocable. Other libraries'
// holders keep the lock. "holdfast unlock --now" frees the lock, but does not stop their
// work.
//
// # Permissions
//
// New nodes get a copy of the path's ACL, which a client reads once per connection.
//
// "ls" and "show" need only "r", but without "w" they may show a last run as more recent than it
// is.
//
// Holdfast logs in only with a digest password, but most servers that use SASL or Kerberos can
// still be used:
//
//   - A server that offers SASL needs no change, even with requireClientAuthScheme=sasl.
//   - If / belongs to a SASL user, have an administrator create the path, either open or with a
//     digest entry.
//   - With enforce.auth.schemes=sasl, add digest to that list, and give a user and a password.
//   - A server with sessionRequireClientSASLAuth refuses Holdfast, so replace that setting by
//     enforce.auth.enabled=true and enforce.auth.schemes=sasl,digest.
//
// With digest in that list, anybody can log in, so first make sure that ACLs protect all of the
// server's data.
//
// # Limits
//
// Set timeout to at least ten times the slowest disk flush or round trip.
//
// ZooKeeper 3.5.10 worked once, on one node.
//
// If the server is too slow for a burst of calls, the calls wait in the client, so that renewals
// still get through. Lock keeps waiting while the server replies. TryLock, and a call with Wait,
// return ErrUnavailable if their time runs out first.
//
// Keep the servers' clocks synchronized. After a change of leader, a job's period is off by the
// difference between the two leaders' clocks.
//
// A client opens another session and connection for about every 4,000 locks or 7,000 permits that
// it holds or waits for, and sooner with long names.
//
// Any sequential child of a lock's node blocks the lock. "unlock" needs "--now --unrecognized" for
// a child that no known lock library has created, and never changes a persistent child.
//
// A lease's deadline is usually less than two thirds of the session timeout ahead, even after
// Extend.
//
// Do not lower jute.maxbuffer. ZooKeeper cannot restart after it has ended a session whose paths
// far exceed that buffer.
//
// # Sharing a semaphore with Curator
//
// Give Curator's acquire(qty) a timeout. It takes its permits one at a time, so it can deadlock
// with another call for several.
//
// Other libraries' locks ignore a semaphore on the same path, and Curator's semaphore ignores a
// lock.
package zkstore
