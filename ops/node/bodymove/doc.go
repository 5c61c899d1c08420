// Package bodymove moves a node's message bodies to another directory, usually on another disk.
//
// # Data flow
//
// A move has no journal. Three names in the data directory say how far it is, and each of them is a
// directory or a symbolic link to one:
//
//	blobs      the bodies that the node uses
//	blobs.new  the copy in progress
//	blobs.old  the former bodies, until they are deleted
//
// While the node runs, [Move.Run] copies the files that have stopped changing. When the node is
// stopped, it copies the rest, opens the copy as a test, gives it the node's mark, and renames blobs
// to blobs.old and blobs.new to blobs. The second rename is the commit. Between the two, the next
// start or move undoes the first (identity.UndoInterruptedSwitch).
//
// Each file is written under a temporary name, fsynced, read back and compared, and then renamed. It
// gets the modification time of its source, by which a later run knows that it is still current.
//
// # Disk format
//
// A copy that is incomplete or outdated has the file "moving" in place of the node's mark, with the
// same content. No node starts on such a directory, and nothing is deleted from a directory that has
// neither file. An interrupted move can leave the mark in both directories: once the node has started
// on one, it refuses the other (identity.StartFile). "move-bodies.lock" in the data directory keeps
// two moves apart.
//
// Goroutines: none.
package bodymove
