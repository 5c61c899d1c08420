//go:build !linux

package diskcrypt

// Of returns how a directory is encrypted, which only Linux tells.
func Of(string) Encryption { return Unknown }
