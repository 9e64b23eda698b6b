// Package standin keeps a lock for its holder after the server has lost the hold.
//
// # The problem
//
// A server that restarts without its data, or a replica that takes over, may lack a hold. The lock
// then looks free, while its holder works on. Only the holder knows of the hold.
//
// # The rule
//
// The time in which a server keeps its data is a life. A life that may lack holds begins with a pause,
// in which the server grants nothing. Each holder asks for the life once a second, and in a new one it
// renews its holds. For one that is gone it places a stand-in: an ordinary hold of the same kind, which
// lasts until the lease is unlocked or would have expired. A holder that has many prolongs the pause.
//
// The lease still ends, because nothing proves that nobody came between. The stand-in has an owner
// ID of its own, so that no renewal, release or handle takes it for the hold.
//
// A hold that goes missing within one life gets no stand-in. Somebody has removed it on purpose, or
// the server has evicted it and keeps its shadow.
//
// # What it needs and decides
//
// A store tells its [Keeper] of each grant, renewal and release. As a [Server], it adds the evidence of a
// new life and the pause. The Keeper decides when to ask, and which holds to renew or replace.
package standin
