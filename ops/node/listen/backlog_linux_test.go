package listen

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

func TestBacklogIsServedWhileNewClientsAreIgnored(t *testing.T) {
	port, err := TCP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sockets Sockets
	l := sockets.Listener(port)
	defer sockets.Cut()
	early, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer early.Close()
	sockets.ignoreRequests(l.Addr())
	_, err = net.DialTimeout("tcp", l.Addr().String(), 50*time.Millisecond)
	if failed, ok := errors.AsType[net.Error](err); !ok || !failed.Timeout() {
		t.Errorf("a new client entered the backlog: %v", err)
	}
	served, err := l.Accept()
	if err == nil {
		_, err = early.Write([]byte("x"))
	}
	if err == nil {
		_, err = io.ReadFull(served, make([]byte, 1))
	}
	if err != nil {
		t.Errorf("the client in the backlog: %v", err)
	}
}
