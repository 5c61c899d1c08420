package main

import (
	"fmt"
	"html"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkAgainstRadicale sends the same CalDAV requests to Radicale and to a cluster of three nodes,
// in turns and over TLS, and compares the medians. The calendar has 10,000 events, or
// QUORUMAIL_MESSAGES. Both servers must return the same events.
func BenchmarkAgainstRadicale(b *testing.B) {
	needTool(b, "radicale")
	events := 10_000
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		events = max(n, 100)
	}
	c := startCluster(b, 3, 1)
	follower := c.Nodes[(c.leader()+1)%3]
	ours := &calendarSide{davUser: newDAVUser(b, c.CA, follower.HTTPS, c.Accounts[len(c.Accounts)-1])}
	ours.path = ours.firstCollection(b, "calendars")
	ours.fill(b, events)
	theirs := startRadicale(b, c, events)

	table := "| | Events returned | Radicale, ms | Quorumail, ms | Ratio |\n|---|---|---|---|---|\n"
	for _, row := range []struct {
		name   string
		rounds int
		ask    func(*calendarSide) ([]string, error)
		empty  bool
	}{
		{"month query", 5, (*calendarSide).month, false},
		{"first sync", 3, (*calendarSide).firstSync, false},
		{"sync with no changes", 9, (*calendarSide).nextSync, true},
	} {
		var got *sides[float64] // measured once, however often the benchmark is run to fill its time
		b.Run(row.name, func(b *testing.B) {
			if got == nil {
				returned := sameEvents(b, theirs, ours, row.ask)
				if (returned == 0) != row.empty {
					b.Fatalf("both servers returned %d events", returned)
				}
				s := inTurn(b, row.rounds, func(ms float64) float64 { return ms }, theirs.timed(row.ask), ours.timed(row.ask))
				got = &s
				table += fmt.Sprintf("| %s | %d | %s | %s | %.3f |\n", row.name, returned, shortFigure(s.theirs), shortFigure(s.ours), s.ours/s.theirs)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(got.theirs, "theirs-ms")
			b.ReportMetric(got.ours, "ours-ms")
			b.ReportMetric(got.ours/got.theirs, "ratio")
		})
	}
	printRows(fmt.Sprintf("A calendar of %d events: Radicale against three nodes", events), table)
}

// essentialLines are compared. Radicale reorders and rewrites what it stores.
var essentialLines = regexp.MustCompile(`(?m)^(UID:|SUMMARY:|DTSTART;|DTEND;|RRULE:FREQ=WEEKLY)[^\r\n]*`)

// sameEvents compares the answers of both servers, which also fills their caches. It returns the
// number of events.
func sameEvents(b *testing.B, theirs, ours *calendarSide, ask func(*calendarSide) ([]string, error)) int {
	b.Helper()
	var answers [2][]string
	for i, s := range []*calendarSide{theirs, ours} {
		events, err := ask(s)
		if err != nil {
			b.Fatal(err)
		}
		for _, e := range events {
			answers[i] = append(answers[i], strings.Join(slices.Sorted(slices.Values(essentialLines.FindAllString(e, -1))), " "))
		}
		slices.Sort(answers[i])
	}
	if !slices.Equal(answers[0], answers[1]) {
		b.Fatalf("Radicale returned %d events and the cluster %d, and they differ", len(answers[0]), len(answers[1]))
	}
	return len(answers[0])
}

// benchEvent returns the nth event of five years of office meetings. One in twenty repeats weekly,
// and a tenth of those have no end.
func benchEvent(n int) string {
	rng := rand.New(rand.NewPCG(1, uint64(n)))
	start := time.Date(2024, 1, 1+rng.IntN(5*365), 8+rng.IntN(9), 30*rng.IntN(2), 0, 0, time.UTC)
	rule := ""
	switch {
	case n%200 == 0:
		rule = "RRULE:FREQ=WEEKLY\n"
	case n%20 == 0:
		rule = fmt.Sprintf("RRULE:FREQ=WEEKLY;COUNT=%d\n", 4+rng.IntN(48))
	}
	const local = "20060102T150405"
	return strings.ReplaceAll(fmt.Sprintf(`BEGIN:VCALENDAR
VERSION:2.0
PRODID:-//Quorumail//benchmark//EN
BEGIN:VTIMEZONE
TZID:Asia/Ho_Chi_Minh
BEGIN:STANDARD
DTSTART:19700101T000000
TZOFFSETFROM:+0700
TZOFFSETTO:+0700
END:STANDARD
END:VTIMEZONE
BEGIN:VEVENT
UID:event-%[1]d
DTSTAMP:20240101T000000Z
DTSTART;TZID=Asia/Ho_Chi_Minh:%s
DTEND;TZID=Asia/Ho_Chi_Minh:%s
%sSUMMARY:Họp dự án %[1]d
LOCATION:Phòng %[5]d
DESCRIPTION:Review the last week and agree on the next steps.
END:VEVENT
END:VCALENDAR
`, n, start.Format(local), start.Add(time.Hour).Format(local), rule, rng.IntN(20)), "\n", "\r\n")
}

// calendarSide is a server with the calendar.
type calendarSide struct {
	*davUser
	path, token string
}

func (s *calendarSide) fill(b *testing.B, events int) {
	b.Helper()
	for n := range events {
		if _, err := s.do("PUT", fmt.Sprintf("%sevent-%d.ics", s.path, n), "text/calendar", benchEvent(n)); err != nil {
			b.Fatal(err)
		}
	}
}

// startRadicale runs Radicale with its default storage and a node's certificate. The events are
// written as its files, because its PUT reads the whole calendar.
func startRadicale(b *testing.B, c *devCluster, events int) *calendarSide {
	b.Helper()
	dir, address, user := b.TempDir(), net.JoinHostPort(loopback(b), "5232"), c.Accounts[0]
	path, data := "/"+user.Address+"/work/", filepath.Join(c.dir, c.Nodes[0].Name, "data")
	files := map[string]string{"users": user.Address + ":" + user.Password + "\n", "collection-root" + path + ".Radicale.props": `{"tag": "VCALENDAR"}`,
		"config": fmt.Sprintf("[server]\nhosts = %s\nssl = True\ncertificate = %s/tls.crt\nkey = %[2]s/tls.key\ntimeout = 3600\n"+
			"[auth]\ntype = htpasswd\nhtpasswd_filename = %[3]s/users\nhtpasswd_encryption = plain\n[rights]\ntype = owner_only\n"+
			"[storage]\nfilesystem_folder = %[3]s\n", address, data, dir)}
	for n := range events {
		files[fmt.Sprintf("collection-root%sevent-%d.ics", path, n)] = benchEvent(n)
	}
	if err := os.MkdirAll(filepath.Join(dir, "collection-root", path), 0o700); err != nil {
		b.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	cmd := endWithTests(exec.Command("radicale", "--config", filepath.Join(dir, "config")))
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	s := &calendarSide{davUser: newDAVUser(b, c.CA, address, user), path: path}
	await(b, "Radicale answers", func() bool {
		_, err := s.do("OPTIONS", "/", "text/plain", "")
		return err == nil || isZombie(cmd.Process.Pid)
	})
	return s
}

// timed returns a function that measures a request in milliseconds, including the parsing of its XML.
func (s *calendarSide) timed(ask func(*calendarSide) ([]string, error)) func(int) (float64, error) {
	return func(int) (float64, error) {
		began := time.Now()
		_, err := ask(s)
		return time.Since(began).Seconds() * 1000, err
	}
}

const eventProps = ` xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><prop><getetag/><C:calendar-data/></prop>`

func (s *calendarSide) events(report string) (events []string, err error) {
	list, err := s.list("REPORT", s.path, report)
	for _, r := range list.Responses {
		events = append(events, r.Event)
	}
	return events, err
}

func (s *calendarSide) month() ([]string, error) {
	return s.events(`<C:calendar-query` + eventProps + `<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT">` +
		`<C:time-range start="20260531T170000Z" end="20260630T170000Z"/></C:comp-filter></C:comp-filter></C:filter></C:calendar-query>`)
}

func (s *calendarSide) firstSync() ([]string, error) {
	s.token = ""
	return s.sync()
}

func (s *calendarSide) nextSync() ([]string, error) {
	if s.token == "" { // "first sync" was not selected
		if _, err := s.sync(); err != nil {
			return nil, err
		}
	}
	return s.sync()
}

// sync fetches the events that changed since the token, 100 in each multiget as Thunderbird does.
func (s *calendarSide) sync() (events []string, err error) {
	var hrefs []string
	for truncated := true; truncated; {
		list, err := s.list("REPORT", s.path, syncCollection(s.token))
		if err != nil {
			return nil, err
		}
		s.token, truncated = list.Token, false
		for _, r := range list.Responses {
			if strings.Contains(r.Status, " 507 ") {
				truncated = true
			} else {
				hrefs = append(hrefs, "<href>"+html.EscapeString(r.Href)+"</href>")
			}
		}
	}
	for some := range slices.Chunk(hrefs, 100) {
		fetched, err := s.events(`<C:calendar-multiget` + eventProps + strings.Join(some, "") + `</C:calendar-multiget>`)
		if err != nil {
			return nil, err
		}
		events = append(events, fetched...)
	}
	return events, nil
}
