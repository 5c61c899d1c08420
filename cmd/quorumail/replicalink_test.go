package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/queue/route/routetest"
	"github.com/quorumail/quorumail/store/replica"
)

// twoSites is a store node and an off-site replica behind a link of 10 Mbit/s with a delay of 100 ms
// in each direction.
type twoSites struct {
	t             testing.TB
	main, replica *bareMachine
	link          *slowLink
	dns           string
}

const linkMessageBytes = 100_000

func newTwoSites(t testing.TB) *twoSites {
	dns := routetest.Serve(t, routetest.New())
	s := &twoSites{t: t, dns: dns, main: newBareMachine(t, "main", dns), replica: newBareMachine(t, "far", dns)}
	s.link = newSlowLink(t, s.main.ip+":7400", s.replica.ip+":7400", 100*time.Millisecond, 10_000_000/8)
	s.main.flags = append(s.main.flags, "--set", "cluster.advertise="+s.link.mainAddress)
	s.replica.flags = append(s.replica.flags, "--set", "cluster.advertise="+s.link.replicaAddress)
	s.found(s.main)
	return s
}

func (s *twoSites) found(m *bareMachine) {
	m.says(s.t, 0, "", "init", "an@example.org", "--offline")
}

func (s *twoSites) invite(flags ...string) string {
	return strings.TrimSpace(s.main.says(s.t, 0, "", append([]string{"invite"}, flags...)...))
}

// send delivers a message that does not compress, so that all of its size crosses the link.
func (s *twoSites) send() {
	body := make([]byte, linkMessageBytes)
	_, _ = rand.Read(body) // never fails
	for i := range body {
		if i%900 >= 898 {
			body[i] = "\r\n"[i%900-898]
		} else if body[i] == 0 || body[i] == '\r' || body[i] == '\n' {
			body[i] += 'A'
		}
	}
	header := fmt.Sprintf("From: <x@elsewhere.test>\r\nSubject: %s\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: 8bit\r\n\r\n", rand.Text())
	if err := deliver(s.main.ip+":2525", "x@elsewhere.test", "an@example.org", slices.Concat([]byte(header), body, []byte("\r\n"))); err != nil {
		s.t.Error(err)
	}
}

// sendAndCopy delivers messages, and returns when the replica's disk says that it has them.
func (s *twoSites) sendAndCopy(count int) {
	for range count {
		s.send()
	}
	sent := time.Now()
	await(s.t, "the replica's recovery point", func() bool {
		p, err := replica.ReadRecoveryPoint(s.replica.data)
		return err == nil && p.Time.After(sent)
	})
}

func TestReplicaIsSeededThrottledAndBackedUp(t *testing.T) {
	if os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("run with QUORUMAIL_LONG=1")
	}
	besideOthers(t)
	s := newTwoSites(t)
	const seeded, later = 40, 10
	for range seeded {
		s.send()
	}
	disk, foreignDisk := filepath.Join(t.TempDir(), "disk"), filepath.Join(t.TempDir(), "disk")
	s.main.says(t, 0, "", "backup", disk)
	foreign := newBareMachine(t, "other", s.dns)
	s.found(foreign)
	foreign.says(t, 0, "", "backup", foreignDisk)
	foreign.kill(t)

	token := s.invite("--replica")
	s.replica.says(t, 1, "only for a replica", "join", s.invite(), "--seed", disk)
	s.replica.says(t, 1, "contains no completed backup", "join", token, "--seed", t.TempDir())
	s.replica.says(t, 1, "not from the cluster", "join", token, "--seed", foreignDisk)
	s.replica.says(t, 0, "Copied and verified", "join", token, "--seed", disk)
	s.sendAndCopy(1)
	if carried := s.link.toReplica.carried.Load(); carried > seeded*linkMessageBytes/4 {
		t.Errorf("%d bytes crossed the link, although the replica was seeded", carried)
	}

	s.main.says(t, 0, "", "set", "replica.bandwidth_mbit", "1")
	s.sendAndCopy(1) // by then the replica has applied the setting
	// It reads the limit periodically, and nothing shows when it has.
	time.Sleep(4 * time.Second)
	began := time.Now()
	if s.sendAndCopy(later); time.Since(began) < 6*time.Second {
		t.Errorf("%d bytes were copied in %v at 1 Mbit/s", later*linkMessageBytes, time.Since(began))
	}

	s.link.down.Store(true)
	s.replica.kill(t) // the state loses what was not flushed, and no leader tells the commit index
	s.replica.says(t, exitTryAgain, "", "join", token, "--wait", "1s")
	await(t, "the replica's start", func() bool {
		return runCLI(t.Context(), s.replica.bin, s.replica.config, "", "backup", "list").exit == 0
	})
	target := s.backUpReplica(t, seeded+later+2)
	s.replica.says(t, 0, "backup target "+target+" --adopt", "promote", "--yes")
}

// backUpReplica takes a manual and a scheduled backup on the replica, and returns its target.
func (s *twoSites) backUpReplica(t *testing.T, messages int64) string {
	manual := filepath.Join(t.TempDir(), "manual")
	s.replica.says(t, 0, "", "backup", manual)
	if m, err := backup.Verify(t.Context(), manual); err != nil || m.Bodies < messages || m.Lost > 0 {
		t.Errorf("the manual backup has %d of %d messages, %d of them lost: %v", m.Bodies, messages, m.Lost, err)
	}
	target := filepath.Join(t.TempDir(), "scheduled")
	s.replica.says(t, 0, "", "backup", "target", target)
	s.replica.says(t, 0, "", "backup", "now")
	s.replica.says(t, 1, "run this command on a store node", "restore", "--account", "an@example.org")
	list := as[admin.Backups](t, s.replica.says(t, 0, "", "backup", "list", "--json"))
	if len(list.Backups) != 1 || !list.Backups[0].Good() || list.Backups[0].Messages < messages || list.Backups[0].Lost > 0 || list.Next.IsZero() {
		t.Errorf("the replica's backups: %+v", list)
	}
	return target
}
