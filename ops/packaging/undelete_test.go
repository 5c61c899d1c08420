//go:build linux

package packaging

import (
	"bufio"
	"errors"
	"net/http"
	"strings"
	"testing"
)

// testUndelete restores and purges deleted mail, an event and a removed account.
func testUndelete(t *testing.T, s *site) {
	m := s.cluster(1)[0]
	subject := m.deliver()
	m.deleteMessage("INBOX", subject)
	wantText(t, m.follow("undelete.md#undelete-restore-deleted-mail-and-accounts", "undelete"), user)
	m.follow("undelete.md#undelete-restore-deleted-mail-and-accounts", "undelete ... --dry-run")
	m.checkInbox()
	m.follow("undelete.md#undelete-restore-deleted-mail-and-accounts", "undelete ... --folder")
	s.inbox = append(s.inbox, subject)
	m.checkInbox()

	named := newMessage()
	named.messageID = "1234@example.net"
	m.deleteMessage("INBOX", m.deliverMessage(named))
	m.deleteMessage("INBOX", subject)
	m.follow("undelete.md#delete-permanently-purge", "undelete ... --message-id")
	m.run("sudo quorumail undelete " + user)
	s.inbox = append(s.inbox, subject) // only the other message has returned
	m.checkInbox()
	m.deleteMessage("INBOX", subject)
	m.follow("undelete.md#delete-permanently-purge", "undelete an@example.org --purge")
	m.deleteMessage("INBOX", m.deliver())
	m.follow("undelete.md#delete-permanently-purge", "space --purge")
	m.try("sudo quorumail undelete " + user) // there is nothing to restore
	m.checkInbox()

	m.askForEvent(http.MethodPut, event, http.StatusCreated)
	m.askForEvent(http.MethodDelete, "", http.StatusNoContent)
	m.follow("undelete.md#restore-events-tasks-and-contacts", "undelete ... --only")
	m.askForEvent(http.MethodGet, "", http.StatusOK)

	s.define("ADDRESS", user)
	m.run("sudo quorumail account remove " + user)
	m.follow("undelete.md#restore-an-account", "undelete ADDRESS")
	m.checkInbox()
	m.askForEvent(http.MethodGet, "", http.StatusOK)
	m.follow("undelete.md#restore-an-account", "account secure")

	// The address has a new owner by the time the old account is needed.
	m.run("sudo quorumail account remove " + user + " && sudo quorumail account add " + user)
	m.follow("undelete.md#restore-an-account", "undelete ... --as")
	m.run("sudo quorumail account passwd an.old@example.org")
	m.checkFolder("an.old@example.org", "INBOX", s.inbox...)
	s.inbox = nil
	checkRecovered(m)
}

const event = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Test//EN\r\nBEGIN:VEVENT\r\nUID:lunch\r\n" +
	"DTSTAMP:20260101T000000Z\r\nDTSTART:20260302T050000Z\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

// askForEvent sends a CalDAV request for one event of the user, and checks the status.
func (m *machine) askForEvent(method, body string, wantStatus int) {
	m.t.Helper()
	request, err := http.NewRequest(method, "https://"+m.name+".example.org/dav/calendars/"+user+"/default/lunch.ics", strings.NewReader(body))
	must(m.t, err)
	request.SetBasicAuth(user, password)
	conn, err := m.connectTLS("443")
	must(m.t, err)
	defer conn.Close()
	must(m.t, request.Write(conn))
	response, err := http.ReadResponse(bufio.NewReader(conn), request)
	must(m.t, err)
	if response.StatusCode != wantStatus {
		m.t.Fatalf("%s of the event: got %s, want %d", method, response.Status, wantStatus)
	}
}

// testFullDisk fills the disks of all nodes with deleted mail, and frees the space.
func testFullDisk(t *testing.T, s *site) {
	const minFreeBytes = 1 << 30 // the default of limits.min_free_disk
	nodes := s.cluster(3)
	// A node needs 32 MiB above the limit to accept mail again at once, and its state may grow by
	// another 18 MiB at any time. These messages take over 70 MiB.
	for range 3 {
		msg := newMessage()
		msg.bodyBytes = 32 << 20
		nodes[0].deleteMessage("INBOX", nodes[0].deliverMessage(msg))
	}
	for _, m := range nodes {
		m.fillDisk(minFreeBytes - 4<<20)
	}
	for _, m := range nodes {
		m.waitFor("the node to find its disk full", func() error {
			if out, _ := m.try("sudo quorumail status"); !strings.Contains(out, "quorumail space") {
				return errors.New(out)
			}
			return nil
		})
	}
	m := nodes[1]
	m.checkInbox() // it still serves the mail that it has

	m.follow("troubleshooting.md#the-disk-is-full", "space", "space --free")
	if m.send(newMessage()) == nil {
		t.Fatal("mail was accepted although the disks are full")
	}
	m.follow("troubleshooting.md#the-disk-is-full", "undelete", "space --purge --dry-run", "space --purge --yes")
	awaitCluster(nodes...)
	out, _ := m.begin("troubleshooting.md#the-disk-is-full", "status").result() // it warns that little space is left
	wantText(t, out, "can tolerate 1 node failure")
	checkServing(nodes...)

	m.follow("quotas.md#see-and-free-disk-space", "space", "space --free", "space --purge --dry-run", "space --purge --until")
	checkRecovered(m, nodes[0], nodes[2])
}
