package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/queue/route/routetest"
)

// mailCalendar is the calendar of a cluster's first account, as a CalDAV client sees it.
type mailCalendar struct {
	*devCluster
	node int
}

func (c *mailCalendar) request(method, name, body string) (status int, text string) {
	user := c.Accounts[0]
	req, err := http.NewRequest(method, "https://"+c.Nodes[c.node].HTTPS+"/dav/calendars/"+user.Address+"/default/"+name, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	req.SetBasicAuth(user.Address, user.Password)
	req.Header.Set("Content-Type", map[string]string{"PUT": "text/calendar", "REPORT": "application/xml"}[method])
	req.Header.Set("Depth", "1")
	res, err := (&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	raw, _ := io.ReadAll(res.Body) // a part fails the checks
	return res.StatusCode, string(raw)
}

// events returns the text of all events, without folding and line breaks.
func (c *mailCalendar) events() (text string) {
	c.until("the calendar can be read", func() bool {
		var status int
		status, text = c.request("REPORT", "", `<calendar-query xmlns="urn:ietf:params:xml:ns:caldav"><prop xmlns="DAV:">`+
			`<calendar-data xmlns="urn:ietf:params:xml:ns:caldav"/></prop><filter><comp-filter name="VCALENDAR"/></filter></calendar-query>`)
		return status == http.StatusMultiStatus
	})
	return strings.NewReplacer("\n ", "", "\n", " ").Replace(strings.NewReplacer("\r", "", "&#13;", "", "&#xD;", "", "&#xA;", "\n").Replace(text))
}

func (c *mailCalendar) awaitEvents(text string) {
	c.t.Helper()
	c.until("the calendar has "+text, func() bool { return strings.Contains(c.events(), text) })
}

// meetingText returns an event, and with a method a scheduling message.
func meetingText(method, uid, organizer, attendee string, more ...string) string {
	lines := []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Test//EN"}
	if method != "" {
		lines = append(lines, "METHOD:"+method)
	}
	return strings.Join(slices.Concat(lines, []string{"BEGIN:VEVENT", "UID:" + uid, "DTSTAMP:" + time.Now().UTC().Format("20060102T150405Z"), "SUMMARY:" + uid,
		"DTSTART:20400702T020000Z", "DTEND:20400702T030000Z", "ORGANIZER:mailto:" + organizer, "ATTENDEE" + attendee}, more, []string{"END:VEVENT", "END:VCALENDAR", ""}), "\r\n")
}

func meetingMail(from, to, subject, text string) string {
	return fmt.Sprintf("From: <%s>\r\nTo: <%s>\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%d@bank.test>\r\nMIME-Version: 1.0\r\nContent-Type: text/calendar\r\n\r\n%s",
		from, to, subject, time.Now().Format(time.RFC1123Z), time.Now().UnixNano(), text)
}

func TestInvitationsByMail(t *testing.T) {
	i := &internet{t: t, zone: routetest.New()}
	sign, bank := openBank(t, i.zone), i.site("bank.test", nil)
	c := &mailCalendar{devCluster: startClusterWith(t, 3, 1, i.configuration())}
	c.trustProxy()
	c.command(0, "dkim", "create", "example.test")
	c.inviteAcrossAKill(t, bank)
	c.receiveInvitations(t, sign)

	user := c.Accounts[0]
	c.command(c.node, "room", "add", "orchid@example.test", "Orchid")
	booking := meetingMail(user.Address, "orchid@example.test", "Booking", meetingText("REQUEST", "booking", user.Address, ":mailto:orchid@example.test"))
	if err := submit(c.Nodes[c.node], user, []string{"orchid@example.test"}, booking); err != nil {
		t.Fatal(err)
	}
	c.until("the room has accepted", func() bool { return c.inFolder(t, c.node, 0, "INBOX", " has accepted your invitation") == 1 })

	// The queue may repeat a message when its node dies, but only a second submission has another Message-ID.
	c.awaitEmptyQueues(t)
	submissions := map[string]bool{}
	for _, m := range bank.all() {
		submissions[m.header.Get("Message-Id")] = true
		hasAll(t, m.raw, "DKIM-Signature:", "text/calendar; charset=utf-8; method=REQUEST")
	}
	if len(submissions) != invitationsAcrossAKill {
		t.Errorf("%d invitations were submitted %d times", invitationsAcrossAKill, len(submissions))
	}
}

const invitationsAcrossAKill = 8

func (c *mailCalendar) inviteAcrossAKill(t *testing.T, bank *sink) {
	leader := c.leader()
	c.node = (leader + 1) % len(c.Nodes)
	for n := range invitationsAcrossAKill {
		uid := fmt.Sprint("own", n)
		if status, text := c.request("PUT", uid+".ics", meetingText("", uid, c.Accounts[0].Address, fmt.Sprintf(":mailto:guest%d@bank.test", n))); status != http.StatusCreated {
			t.Fatal(status, text)
		}
		if n == 0 { // the leader dies in the middle of its work
			c.until("the first invitation has arrived", func() bool { return len(bank.all()) > 0 })
		}
	}
	c.kill(leader)
	c.until("another node leads", func() bool {
		return slices.ContainsFunc([]int{c.node, (c.node + 1) % len(c.Nodes)}, func(i int) bool {
			status, ok := c.statusOf(i)
			return ok && status.State == "leader"
		})
	})
	c.restart(leader)
	for n := range invitationsAcrossAKill {
		c.until("each guest has an invitation", func() bool {
			return slices.ContainsFunc(bank.all(), func(m arrived) bool { return slices.Contains(m.to, fmt.Sprintf("guest%d@bank.test", n)) })
		})
	}
}

func (c *mailCalendar) receiveInvitations(t *testing.T, sign func(string) string) {
	const organizer, guest = "boss@bank.test", "guest0@bank.test"
	user := c.Accounts[0].Address
	c.putRules(t, 0, `if header :is "subject" "junk" { fileinto "Junk"; } elsif header :is "subject" "filed" { fileinto :create "Meetings"; }`)
	// send delivers a signed message, or with the subject "forged" one that fails DMARC and still reaches the inbox.
	send := func(subject, from, text string) {
		t.Helper()
		client, message := forgerClient, meetingMail(from, user, subject, text)
		if subject != "forged" {
			client, message = bankClient, sign(message)
		}
		if err := deliverAs(client, c.Nodes[c.node].SMTP, from, user, message); err != nil {
			t.Fatal(err)
		}
	}
	c.command(c.node, "set", "filtering.dmarc_action", "mark")
	invite := func(subject, uid string) {
		send(subject, organizer, meetingText("REQUEST", uid, organizer, ":mailto:"+user))
	}
	cancelAndReply := func(subject string) {
		send(subject, organizer, meetingText("CANCEL", "theirs", organizer, ":mailto:"+user, "SEQUENCE:1", "STATUS:CANCELLED"))
		send(subject, guest, meetingText("REPLY", "own0", user, ";PARTSTAT=DECLINED:mailto:"+guest))
	}
	invite("real", "theirs")
	c.awaitEvents("UID:theirs")
	for _, subject := range []string{"forged", "junk"} {
		invite(subject, "unwanted")
		cancelAndReply(subject)
	}
	invite("filed", "last") // deliveries are handled in order
	c.awaitEvents("UID:last")
	if events := c.events(); !strings.Contains(events, "UID:theirs") ||
		slices.ContainsFunc([]string{"unwanted", "CANCELLED", "DECLINED"}, func(s string) bool { return strings.Contains(events, s) }) {
		t.Fatalf("unwanted mail changed the calendar:\n%s", events)
	}
	cancelAndReply("real")
	c.awaitEvents("PARTSTAT=DECLINED")
	hasAll(t, c.events(), "STATUS:CANCELLED")

	c.command(c.node, "set", "calendar.add_invitations", "known")
	invite("real", "unknown")
	send("real", "guest1@bank.test", meetingText("REPLY", "own1", user, ";PARTSTAT=TENTATIVE:mailto:guest1@bank.test"))
	if c.awaitEvents("PARTSTAT=TENTATIVE"); strings.Contains(c.events(), "UID:unknown") {
		t.Error("the invitation of an unknown sender was added")
	}
}
