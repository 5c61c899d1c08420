//go:build !linux

package bodymove

import "os"

// dropCache does nothing here, so a copy may be verified from memory.
func dropCache(*os.File) {}
