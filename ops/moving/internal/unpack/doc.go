// Package unpack reads the compressed files and archives in which mail is stored.
//
// Data flow: [Reader] recognizes a compressed stream by its first bytes and decompresses it. A
// [Scratch] holds decompressed data and the members of tar and zip archives in one unnamed
// temporary file. The names in an archive therefore never reach the file system, and nothing is
// left behind if the process is killed.
//
// There are no goroutines.
package unpack
