// Package runas lets a command that runs as root work in another user's directory.
//
// [User.Do] runs a function with that user's effective IDs. Every file therefore has the right
// owner from the moment it is created, even if the process is killed, and a symbolic link in the
// directory cannot redirect a write to a file that the user could not write. On Linux the process
// keeps root's right to read, so it can still use a backup or a key that only root can read.
// [User.Give] creates a directory for the user, or repairs its ownership.
//
// In a process that does not run as root, Do only calls the function and Give does nothing.
// [Check] then explains why a directory cannot be used.
//
// Goroutines: none. The IDs belong to the whole process, so nothing else may run during Do.
package runas
