package admin

import "net"

// PeerUID returns the user at the other end of a Unix socket, if the operating system reports it.
func PeerUID(c net.Conn) (uid int, ok bool) { return peerUID(c) }
