// Package locks implements driver.Store on a SQL backend. It has the driver's methods, and [New]
// connects the parts that the README of package sqlstore lists.
//
// # The problem
//
// The driver's contract has mutexes, readers, writers and permits, but a statement is atomic only
// for the rows that it locks. Suppose that readers had only rows of their own. A mutex that counted
// them would read a snapshot, miss a reader that is being granted, and hold the lock beside it.
//
// # The rule
//
// Every grant changes the lock's one row. A mutex or a writer holds that row. Each reader and each
// hold of permits has a row in the shared table, a share. The lock's row then stands for all of them,
// and is called their cover. Tickets and polls decide only when a request is sent.
//
//   - After the last reader has expired, the cover can keep the lock held for up to 100 ms.
//   - If a client dies in the middle of a release, the next request for the lock completes it. A
//     caller that already waits is delayed at most until the released hold would have expired. A
//     client that is paused between two statements delays others by at most its TTL.
//   - A semaphore's limit is checked while the lock's row is locked, in a statement that changes both
//     tables. On MySQL, one such UPDATE covers up to 30 holds.
//   - On MySQL, a request for permits takes its token in an earlier statement. Of two requests that
//     overlap, the one that is granted later can therefore have the lower token.
//   - The next request or poll returns the permits of an expired hold. If a hold's row is deleted by
//     hand, its permits stay counted until the semaphore has no holders.
//
// # Cleanup
//
// A release keeps the lock's row. Every 30 seconds, an active client deletes the rows that have
// been free for a minute and have no pin, and raises token_floor to their tokens (sweeper.go). It
// also deletes expired values, and the tickets and shared holds that have been expired for a
// minute, unless a semaphore still counts them. A holder does so after a renewal, after 15 s
// without one, or when it closes, so that it delays no request. An idle client goes on for up
// to three minutes, unless the program has dropped it and it is garbage collected.
//
// # What it needs and decides
//
// A [Store] needs only a backend. It decides which statements a call of the driver needs, and what
// their results mean. Start at [Store.Try]: it asks package erasure whether to stay out, and then
// package wakeup whether it is the request's turn (turn.go). [Store.Watch] passes a refused caller
// to that package.
package locks
