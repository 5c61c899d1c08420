// Package pipeline is the one path for everything that is sent or delivered.
//
// # Data flow
//
//	source ─► receive ─► normalise ─► expand ─► authorise ─► filter ─► store ─► queue
//
// A [Source] runs its messages through the stages in this order. It must have a step for each stage,
// or declare in sources.go why it skips it. ARCHITECTURE.md shows the declarations as a table, and
// TestEverySourceMeetsEveryGuard checks them on the binary.
//
// What the sources have in common is here: turning recipients into mailboxes and queue entries
// (recipients.go, junk.go), writing the body (body.go), detecting loops (loop.go), and sending the
// site's own mail (system.go). A test in ops/tidy keeps other packages from building queue entries.
//
// Nothing but counters and an unreferenced body remains of a message that fails before the last stage.
//
// Goroutines: none.
package pipeline
