// Package placement tells whether a directory is a safe place for backups.
//
// Data flow: Assess resolves symbolic links, and then uses the mount table to find the file system
// of the directory and its path within that file system. Comparing those, and not the names, also
// recognizes a directory that is reached through a bind mount. Nothing is written.
//
// Goroutines: none.
package placement
