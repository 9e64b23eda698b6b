// Package kvstore builds a store with every kind of lock from a server that has only a
// consistent read and a conditional write. The stores for Kubernetes, S3 and MongoDB use it.
// It is for store authors, who implement [Backend] and test it with package kvtest.
//
// Each name has one record, with its latest token, its holds and its queue. An operation reads
// the record, changes it, and writes it back unless another client has written it meanwhile.
//
// # Expiry by the server's clock
//
// A crashed holder's lock expires by the server's clock up to 1 s late on MongoDB, and about 3 s
// late on Kubernetes and S3. On S3, the first lock on a new name can last another 2 s.
//
// # Limits
//
// In a long queue, a free lock can stay unused for 1.5 s.
//
// A name has room for 128 readers or holders of permits. Further callers wait, even if the
// semaphore has permits left. The queue has room for 128 waiters. Further callers wait outside the
// queue and ask again about every 2 s, but a mutex with Fair fails with ErrRefused. The queue for a
// mutex without Fair has room for 32 clients, and further clients wait outside it.
//
// If the server is too slow for a burst of calls, the calls wait in the client, so that renewals
// still get through. A client sends up to 32 attempts at once, and an attempt on a new name takes
// two round trips. For example, a client that is 400 ms from the server can lock 40 new names a
// second.
//
// Only one write to a record succeeds in each round trip. Shorter work under a busy lock therefore
// does not raise the rate in proportion, and a distant server lowers the rate.
//
// If MongoDB or Kubernetes is overloaded, new waiters hold back for up to 5 s, so that releases get
// through. Unlock can still fail with ErrUnavailable, and the client then releases the lock in the
// background.
package kvstore
