package main

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// slowLink is a pair of TCP proxies on loopback that stands for the link between two sites. All its
// connections share one bandwidth in each direction.
type slowLink struct {
	mainAddress, replicaAddress string // what the two nodes advertise
	toReplica, toMain           linkDirection
	down                        atomic.Bool // connections are closed at their next byte
}

type linkDirection struct {
	delay          time.Duration
	bytesPerSecond int64
	carried        atomic.Int64

	mu   sync.Mutex
	free time.Time // when the link has sent what it was given; guarded by mu
}

// linkBuffer is how long bytes may queue in the link before their sender has to wait.
const linkBuffer = 200 * time.Millisecond

// newSlowLink connects the nodes that listen at two addresses. The delay is one way.
func newSlowLink(t testing.TB, main, replica string, delay time.Duration, bytesPerSecond int64) *slowLink {
	mainIP, replicaIP := loopback(t), loopback(t)
	l := &slowLink{mainAddress: mainIP + ":7400", replicaAddress: replicaIP + ":7400"}
	for _, d := range []*linkDirection{&l.toReplica, &l.toMain} {
		d.delay, d.bytesPerSecond = delay, bytesPerSecond
	}
	l.proxy(t, l.mainAddress, main, replicaIP, &l.toMain, &l.toReplica)
	l.proxy(t, l.replicaAddress, replica, mainIP, &l.toReplica, &l.toMain)
	return l
}

// proxy forwards from the source IP of the other proxy, because a node also tries to reach its peer
// at the address from which the peer connected.
func (l *slowLink) proxy(t testing.TB, listen, target, sourceIP string, there, back *linkDirection) {
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(sourceIP)}}
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				time.Sleep(there.delay + back.delay) // the TCP handshake
				out, err := dialer.Dial("tcp", target)
				if err != nil {
					in.Close()
					return
				}
				go l.carry(out, in, there)
				l.carry(in, out, back)
			}()
		}
	}()
}

func (l *slowLink) carry(to, from net.Conn, d *linkDirection) {
	type packet struct {
		data    []byte
		arrives time.Time
	}
	underWay := make(chan packet, 1024)
	defer close(underWay)
	go func() {
		defer to.Close()
		for p := range underWay {
			time.Sleep(time.Until(p.arrives)) // the delay of the link
			if _, err := to.Write(p.data); err != nil {
				from.Close()
			}
		}
	}()
	for {
		buf := make([]byte, 8<<10)
		n, err := from.Read(buf)
		if err != nil || l.down.Load() {
			return
		}
		sent := d.send(n)
		underWay <- packet{buf[:n], sent.Add(d.delay)}
		time.Sleep(time.Until(sent) - linkBuffer) // the queue of the link is full
	}
}

// send returns when the last of n bytes will have left.
func (d *linkDirection) send(n int) time.Time {
	d.carried.Add(int64(n))
	d.mu.Lock()
	defer d.mu.Unlock()
	if now := time.Now(); d.free.Before(now) {
		d.free = now
	}
	d.free = d.free.Add(time.Duration(int64(n) * int64(time.Second) / d.bytesPerSecond))
	return d.free
}
