// Package diskcrypt finds out whether a directory is encrypted at rest.
//
// Data flow: a directory ─► its mount ─► the block devices of that file system, and those below
// them, in /sys ─► an [Encryption]. It opens no device, so it works without privileges and under
// systemd's PrivateDevices. Encryption by a hypervisor, a storage array or the drive is invisible.
//
// Goroutines: none.
package diskcrypt
