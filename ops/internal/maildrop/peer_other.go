//go:build !linux

package maildrop

import "errors"

func peerUID(uintptr) (int, error) { return 0, errors.ErrUnsupported }
