// Package membudget divides a fixed amount of memory among the requests that a node serves.
//
// Data flow: a server opens a Lease for each request, in the name of the account that sent it.
// Code that is about to allocate an amount that the client can influence first adds an estimate to
// the lease. Deep code finds the lease in its context. The server releases the lease when the
// response has been sent. Nothing is stored. A nil Budget or Lease grants everything.
//
// Output that repeats a part of its input has no bound in the input's size. It is either streamed,
// or charged to a Meter while it is produced.
//
// A lease that cannot grow waits. These rules keep the waiting fair and finite:
//
//   - One request holds at most half of the budget, and the other requests of its account together
//     a sixth. So an account's largest request never waits for the account's other requests.
//   - The last eighth is only for accounts that hold little, so that ordinary requests do not wait
//     behind large ones.
//   - Freed memory goes first to the account that would then hold the least.
//   - If the waiting requests hold so much that none of them could ever continue, the largest is
//     refused at once.
//   - A request that keeps others waiting while it waits for a slow client is disconnected.
//   - No wait is longer than maxWait.
//
// Caches may use whatever the leases leave free, and are trimmed when the leases need it.
//
// Goroutines: none. Budget and Lease are safe for concurrent use.
package membudget
