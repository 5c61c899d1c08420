// Package repository keeps many backups of one cluster, which share their bodies, in a store of objects (ADR 0121, 0143).
//
// # The objects
//
//	repository.json   the format, whose it is, and a digest by which the right key is known
//	snapshots/ID      JSON with a checksum: a backup's time, counts, state and packs, and what verifying it found
//	states/NAME       a checkpoint: the base of one or more backups
//	deltas/NAME       the changes of the state since the previous backup; a snapshot names its base and all deltas after it
//	packlists/NAME    JSON: the packs that a backup adds to its chain; below data format 9, a snapshot itself lists all its packs
//	packs/NAME        bodies, each as id:320, length:64, container; big-endian
//	indexes/NAME      the same without the containers; it only saves reading the pack
//
// Where a store forbids overwriting, a change to one of the first two is a new object with the suffix .r1, .r2 and so on.
// The others never change. They are zstd streams, within age files where there is a key. NAME is the SHA-256 of the object, or of an index's pack, as it is stored,
// and a random part.
//
// # Data flow
//
//	Take     hold sweeps ─► a base or a delta ─► packs, in order of arrival, of the bodies that no pack worth keeping has ─► the hold lasted ─► the snapshot, last
//	Verify   the state into a scratch store, and its invariants ─► body by body into a scratch store, and each digest;
//	         after a delta, only that delta and the new packs, unless a full verification is due
//	Restore  the state, kept on disk until the end ─► check the bodies of an earlier attempt ─► the packs that have the others
//	Prune    expired snapshots ─► indexes, packs, states, deltas and pack lists that no snapshot names
//
// Each object is durable before the next is begun. A Take that dies leaves packs that the next one uses; one that fails deletes the rest. Only one writer may be at work: the
// caller sees to that, and Config.Fence is asked before each step that would do harm otherwise.
//
// Goroutines: one for each stream of a state that is being written or merged, until the stream is closed.
package repository
