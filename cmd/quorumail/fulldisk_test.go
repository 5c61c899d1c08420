package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/store/durable"
)

// smallDisk is a node on a file system of its own, which another program fills.
type smallDisk struct {
	*devCluster
	t      *testing.T
	filler *os.File
}

func startOnSmallDisk(t *testing.T) *smallDisk {
	bin, dir := needBinary(t), t.TempDir()
	besideOthers(t)
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=600m"); err != nil {
		t.Skipf("a small disk needs the right to mount: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	d := &smallDisk{devCluster: &devCluster{t: t}, t: t}
	f, err := d.startCopy(bin, 1, 0, filepath.Join(dir, "cluster"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.giveBack)
	t.Cleanup(d.discard)
	if d.filler, err = os.Create(filepath.Join(dir, "other-program")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.filler.Close() })
	d.until("the reserve is there", func() bool { return d.reserveMiB() == 64 })
	return d
}

func (d *smallDisk) reserveMiB() int64 {
	var file syscall.Stat_t
	_ = syscall.Stat(filepath.Join(d.dataDir(0), "reserve"), &file) // it may not exist
	return file.Blocks * 512 >> 20
}

func (d *smallDisk) fillUntil(leftBytes uint64) {
	for block := make([]byte, 1<<20); ; {
		free, err := durable.FreeBytes(d.dir)
		if err != nil || free <= leftBytes {
			return
		}
		_, _ = d.filler.Write(block[:min(free-leftBytes, 1<<20)]) // the node may have been faster
	}
}

// https returns the status of a request with the first account's password.
func (d *smallDisk) https(method, path, mediaType, body string) int {
	d.t.Helper()
	r, _ := http.NewRequestWithContext(d.t.Context(), method, "https://"+d.Nodes[0].HTTPS+path, strings.NewReader(body))
	r.SetBasicAuth(d.Accounts[0].Address, d.Accounts[0].Password)
	r.Header.Set("Content-Type", mediaType)
	res, err := (&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		d.t.Fatal(err)
	}
	defer res.Body.Close()
	return res.StatusCode
}

func (d *smallDisk) event(method, name string) int {
	text := "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//test//EN\r\nBEGIN:VEVENT\r\nUID:" + name +
		"\r\nDTSTAMP:20260101T000000Z\r\nDTSTART:20260301T090000Z\r\nSUMMARY:Meeting\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"
	if method != http.MethodPut {
		text = ""
	}
	return d.https(method, "/dav/calendars/"+d.Accounts[0].Address+"/default/"+name+".ics", "text/calendar", text)
}

func (d *smallDisk) card(method, name string) int {
	text := "BEGIN:VCARD\r\nVERSION:3.0\r\nUID:" + name + "\r\nFN:An\r\nN:An;;;;\r\nEND:VCARD\r\n"
	if method != http.MethodPut {
		text = ""
	}
	return d.https(method, "/dav/addressbooks/"+d.Accounts[0].Address+"/0-personal/"+name+".vcf", "text/vcard", text)
}

func TestLowDiskRefusesGrowthAndAllowsTheRest(t *testing.T) {
	d := startOnSmallDisk(t)
	a := d.Accounts[0]
	d.deliverSubjects(t, 0, "a", "b")
	d.jmapAt(0, a)
	want := func(what string, got, want int) {
		t.Helper()
		if got != want {
			t.Errorf("%s: status %d, want %d", what, got, want)
		}
	}
	want("an event with room", d.event("PUT", "old"), 201)
	want("a contact with room", d.card("PUT", "old"), 201)
	d.fillUntil(200 << 20)

	want("a new event", d.event("PUT", "new"), 503)
	want("a new contact", d.card("PUT", "new"), 503)
	c := login(t, d.Nodes[0].IMAP, a)
	if _, err := c.Select("INBOX", nil).Wait(); err != nil {
		t.Fatal(err)
	}
	first, second := imap.UIDSetNum(1), imap.UIDSetNum(2)
	_, copied := c.Copy(first, "Drafts").Wait()
	mentions(t, fmt.Sprint(copied), "low on disk space")
	mentions(t, fmt.Sprint(c.Create("New", nil).Wait()), "low on disk space")
	mentions(t, d.fails(0, "alias", "add", "new@example.test", a.Address), "MiB free")

	want("a login", d.https("POST", "/auth/login", "application/json", fmt.Sprintf(`{"address": %q, "password": %q}`, a.Address, a.Password)), 200)
	want("reading an event", d.event("GET", "old"), 200)
	want("deleting an event", d.event("DELETE", "old"), 204)
	want("deleting a contact", d.card("DELETE", "old"), 204)
	_, moved := c.Move(first, "Trash").Wait()
	_, trashed := c.Copy(second, "Trash").Wait()
	flagged := c.Store(second, &imap.StoreFlags{Op: imap.StoreFlagsAdd, Flags: []imap.Flag{imap.FlagSeen, imap.FlagDeleted, "NonJunk"}}, nil).Close()
	if err := errors.Join(moved, trashed, flagged, c.Expunge().Close()); err != nil {
		t.Errorf("deleting mail: %v", err)
	}
	d.command(0, "undelete", a.Address, "--purge", "--yes")
	d.command(0, "account", "set", d.Accounts[1].Address, "--suspended")
	d.command(0, "account", "remove", d.Accounts[1].Address, "--yes")
}

func TestNodeStartsOnACompletelyFullDisk(t *testing.T) {
	d := startOnSmallDisk(t)
	var alerted atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "disk.full") {
			alerted.Store(true)
		}
	}))
	defer receiver.Close()
	d.deliverSubjects(t, 0, "a")

	// The other program also takes what the running node releases.
	d.fillUntil(3 << 20)
	d.until("half of the reserve is released", func() bool { return d.reserveMiB() == 32 })
	d.takeDown(0, syscall.SIGKILL)
	d.until("the node has ended", func() bool { return d.runningPID(0) == 0 })
	d.fillUntil(0)
	d.restart(0)

	if got := d.subjects(t, 0); len(got) != 1 {
		t.Errorf("the INBOX has %v", got)
	}
	d.command(0, "set", "health.alert_after", "1s")
	d.command(0, "alert", "webhook", receiver.URL)
	d.until("an alert has arrived", alerted.Load)
	mentions(t, d.cli(0, "space", "--free").output, "FREED")
	if err := d.filler.Truncate(0); err != nil {
		t.Fatal(err)
	}
	d.deliverSubjects(t, 0, "b")
	d.until("the reserve is back", func() bool { return d.reserveMiB() == 64 })
}
