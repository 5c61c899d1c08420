//go:build !linux

package durable

import "errors"

func fallocate(uintptr, bool, int64, int64) error { return errors.ErrUnsupported }
