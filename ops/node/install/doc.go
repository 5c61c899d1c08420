// Package install turns a machine into a running node: what "quorumail init", "join" and "restore" do.
//
// Data flow: Plan reads or composes the configuration, and Look checks the machine; neither leaves anything behind. Start makes the node's identity
// durable, then the configuration, and has systemd or a detached process run a plain "quorumail serve", which does the rest by itself. Await
// and FoundSite talk to that node by the admin API. No step is recorded: each sees from the disk or the cluster whether it was done, so the
// whole can be cut off anywhere and run again.
//
// Goroutines: one waits for the end of a detached node, as long as this process lives.
package install
