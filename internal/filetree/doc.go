// Package filetree describes the files of a package or an image in memory, and writes them as a
// reproducible tar archive. Owners, modes and times never come from the build host.
package filetree
