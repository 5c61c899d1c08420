// Package space reports what uses the disk space of the nodes, and frees what is no longer needed.
//
// Data flow: the node that an administrator asks calls every member at once. For "space", each member
// measures its data directory (measure.go), and the asking node divides the bodies by use from its own
// copy of the state. For "space.free", each member sweeps and compacts the bodies, truncates its Raft
// log and compacts its state (free.go). Nothing here deletes mail that can be read or undeleted, and
// every step is safe to interrupt.
//
// The bodies may have a disk of their own (disks.go). Every ten minutes, each node adds the growth of
// each disk to a history (history.go), from which it forecasts when the disk is full (growth.go).
//
// Disk format: disk-history.json in the data directory has that history, and may be deleted.
// The file "reserve" in the data directory has no content. It holds space that is given
// up when the disk is completely full, so that the log and the state can go on (reserve.go). A
// write that still does not fit waits for space (retry.go).
//
// Goroutines: Run watches the disks with three. A request has one for each member, which end with it.
package space
