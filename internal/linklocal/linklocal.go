package linklocal

import (
	"errors"
	"net/netip"
	"syscall"
)

// Refuse is a Control function for net.Dialer. It sees the resolved address, so a host name cannot
// bypass it.
func Refuse(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err == nil && to.Addr().IsLinkLocalUnicast() {
		return errors.New("link-local addresses are not allowed")
	}
	return err
}
