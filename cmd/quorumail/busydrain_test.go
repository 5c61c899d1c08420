package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// shortSession connects and plays a script of alternating commands and expected replies.
func shortSession(address string, script []string) error {
	conn, err := net.DialTimeout("tcp", address, time.Minute)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	for r := bufio.NewReader(conn); len(script) > 0; script = script[2:] {
		if script[0] != "" {
			fmt.Fprintf(conn, "%s\r\n", script[0]) // an error shows in the read
		}
		for heard, line := "", ""; !strings.HasPrefix(line, script[1]); heard += line {
			if line, err = r.ReadString('\n'); err != nil {
				return fmt.Errorf("%q was answered %q: %w", script[0], heard, err)
			}
		}
	}
	return nil
}

func TestBusyClientsSeeNoErrorFromDrainsAndStops(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster and a front end")
	c := startStores(t, 3)
	f, a := c.startFront("f1"), c.Accounts[1]
	c.command(0, "set", "cluster.drain_notice", "0")
	imap := []string{"", "* OK", fmt.Sprintf("a LOGIN %q %q", a.Address, a.Password), "a OK", "b SELECT INBOX", "b OK", "c LOGOUT", "c OK"}
	lmtp := []string{"", "220 ", "LHLO client.test", "250 ", "MAIL FROM:<>", "250 ", "RCPT TO:<" + a.Address + ">", "250 ",
		"DATA", "354 ", "Subject: busy\r\n\r\nbusy\r\n.", "250 ", "QUIT", "221 "}
	pop3 := []string{"", "+OK", "CAPA", ".", "QUIT", "+OK"}
	sieve := []string{"", "OK", "NOOP", "OK", "LOGOUT", "OK"}

	var clients sync.WaitGroup
	var stop atomic.Bool
	var sessions atomic.Int64
	defer func() { stop.Store(true); clients.Wait() }()
	busy := func(address string, script []string) {
		clients.Go(func() {
			for !stop.Load() {
				switch err := shortSession(address, script); {
				case err == nil:
					sessions.Add(1)
				case errors.Is(err, syscall.ECONNREFUSED): // a real client tries the next address
					<-time.After(50 * time.Millisecond)
				default:
					t.Errorf("%s: %v", address, err)
					return
				}
			}
		})
	}
	for _, n := range c.Nodes {
		busy(n.IMAP, imap)
		busy(n.LMTP, lmtp)
		busy(n.POP3, pop3)
		busy(n.ManageSieve, sieve)
	}
	underLoad := func() {
		from := sessions.Load()
		c.until("the clients are busy", func() bool { return sessions.Load() > from+100 || t.Failed() })
	}
	for i := range c.Nodes {
		underLoad()
		mentions(t, c.command(i, "drain"), "operations interrupted: 0.")
		c.command(i, "undrain")
	}
	underLoad()
	c.takeDown(c.leader(), syscall.SIGTERM)

	// A front end that stops waits for a transaction, although its client pauses for longer than an idle one.
	sending := f.dial("smtp", "")
	sending.say("", "220 ")
	sending.say("EHLO client.test", "250 ")
	sending.say("MAIL FROM:<>", "250 ")
	idle := f.logIn(0)
	_ = f.cmd.Process.Signal(syscall.SIGTERM)
	idle.say("", "* BYE")
	sending.say("RCPT TO:<"+a.Address+">", "250 ")
	sending.say("DATA", "354 ")
	sending.say("Subject: last\r\n\r\nlast\r\n.", "250 ")
	sending.say("QUIT", "221 ")
}
