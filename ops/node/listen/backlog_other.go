//go:build !linux

package listen

import (
	"errors"
	"net"
)

func dropSYN(*net.TCPListener) error { return errors.ErrUnsupported }
