// Package repository keeps many backups of one cluster, which share their bodies, in a store of objects (ADR 0121).
//
// # The objects
//
//	repository.json   the format, whose it is, and a digest by which the right key is known
//	snapshots/ID      JSON with a checksum: a backup's time, counts, state and packs, and what verifying it found
//	states/NAME       a checkpoint
//	packs/NAME        bodies, each as id:320, length:64, container; big-endian
//	indexes/NAME      the same without the containers; it only saves reading the pack
//
// Where a store forbids overwriting, a change to one of the first two is a new object with the suffix .r1, .r2 and so on.
// The last three never change. They are zstd streams, within age files where there is a key. NAME is the SHA-256 of a state or a pack as it is stored,
// and a random part.
//
// # Data flow
//
//	Take     hold sweeps ─► state ─► packs of the bodies that no pack worth keeping has ─► the hold lasted ─► the snapshot, last
//	Verify   the state into a scratch store, and its invariants ─► body by body into a scratch store, and each digest
//	Restore  the state, kept on disk until the end ─► check the bodies of an earlier attempt ─► the packs that have the others
//	Prune    expired snapshots ─► indexes, packs and states that no snapshot names
//
// Each object is durable before the next is begun. A Take that dies leaves packs that the next one uses. Only one writer may be at work: the
// caller sees to that, and Config.Fence is asked before each step that would do harm otherwise.
//
// Goroutines: none of its own.
package repository
