//go:build !linux

package runas

func keepReadAccess() {}
