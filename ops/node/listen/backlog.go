package listen

import (
	"context"
	"net"
	"time"
)

// backlogTime is how long handshakes that have begun get to complete and to be accepted.
const backlogTime = 100 * time.Millisecond

// TCP opens a port for RefuseGently. It turns off Multipath TCP, which is Go's default for listeners
// and does not support socket filters. A client that asks for it falls back to plain TCP.
func TCP(address string) (net.Listener, error) {
	var config net.ListenConfig
	config.SetMultipathTCP(false)
	return config.Listen(context.Background(), "tcp", address)
}

// RefuseGently closes ports without resetting a client that is already connected. Closing a listener
// resets the connections in its backlog, and their clients report an error instead of trying another
// node. So the ports first ignore new requests while the backlog empties. A client whose request is
// ignored repeats it after a second, and is refused.
func (s *Sockets) RefuseGently(ports []*Drained) {
	for _, l := range ports {
		s.ignoreRequests(l.Addr())
	}
	time.Sleep(backlogTime)
	for _, l := range ports {
		l.Refuse()
	}
}

func (s *Sockets) ignoreRequests(address net.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for socket := range s.open {
		if l, ok := socket.(*net.TCPListener); ok && l.Addr().String() == address.String() {
			_ = dropSYN(l) // without the filter, the port is closed all the same
		}
	}
}
