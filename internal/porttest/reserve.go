package porttest

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"syscall"
	"testing"
)

// Reserve is ReserveAt for 127.0.0.1.
func Reserve(t testing.TB) netip.AddrPort {
	t.Helper()
	return ReserveAt(t, "127.0.0.1")
}

// ReserveWithUDP is Reserve for a server that also listens on UDP. A UDP port cannot be held in this
// way, so it uses an address from which no client sends.
func ReserveWithUDP(t testing.TB) netip.AddrPort {
	t.Helper()
	for {
		address := ReserveAt(t, "127.0.3.92")
		udp, err := net.ListenPacket("udp", address.String())
		if err == nil {
			_ = udp.Close() // it carried no data
			return address
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatal(err)
		}
	}
}

// ReserveAt returns a TCP port that Linux assigns to no other socket until the test ends. A server that
// sets SO_REUSEADDR, as Go does, can listen on it; at other times connections are refused. The test is
// skipped if the machine lacks the address.
func ReserveAt(t testing.TB, ip string) netip.AddrPort {
	t.Helper()
	address, err := bind(t, netip.MustParseAddr(ip))
	if errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT) {
		t.Skipf("no port at %s: %v", ip, err) // such as ::1 without IPv6
	}
	if err != nil {
		t.Fatalf("reserve a port at %s: %v", ip, err)
	}
	return address
}

// bind holds a free port with a socket that never listens.
func bind(t testing.TB, ip netip.Addr) (netip.AddrPort, error) {
	family, local := syscall.AF_INET6, syscall.Sockaddr(&syscall.SockaddrInet6{Addr: ip.As16()})
	if ip.Is4() {
		family, local = syscall.AF_INET, &syscall.SockaddrInet4{Addr: ip.As4()}
	}
	syscall.ForkLock.RLock() // no child process may inherit the socket
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
	if err != nil {
		return netip.AddrPort{}, err
	}
	syscall.CloseOnExec(fd)
	release := func() { _ = syscall.Close(fd) } // it carried no data
	if runtime.GOOS == "linux" {
		t.Cleanup(release)
	} else {
		defer release() // other kernels would refuse the test's own server
	}
	bindErr := errors.Join(syscall.Bind(fd, local), syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	bound, err := syscall.Getsockname(fd)
	var port int
	switch bound := bound.(type) {
	case *syscall.SockaddrInet4:
		port = bound.Port
	case *syscall.SockaddrInet6:
		port = bound.Port
	}
	return netip.AddrPortFrom(ip, uint16(port)), errors.Join(bindErr, err)
}
