package main

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/netip"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// trait is a property of a way in, without which some guards have nothing to act on.
type trait uint

const (
	toLocal     trait = 1 << iota // it can reach an account
	toRemote                      // it can reach another site
	toSeveral                     // one message can name several recipients
	byAccount                     // an account is responsible for the mail
	byOutsider                    // the sender is not authenticated or trusted
	byLocalUser                   // the sender is a user of the node's machine
	byScript                      // a Sieve script sends it
	hasSender                     // rules see an envelope sender
	hasText                       // the sender chooses the subject and the text

	toAny     = toLocal | toRemote
	envelope  = toSeveral | hasSender | hasText
	submitted = toAny | byAccount | envelope
)

// wayIn drives one way in which a source gets mail.
type wayIn struct {
	name   string
	source *pipeline.Source
	traits trait
	// prepare runs before the guard is turned on, and returns the step that must meet the guard.
	prepare func(*matrixCell) (send func())
}

var waysIn = []wayIn{
	{"SMTP", pipeline.SMTP, toLocal | byOutsider | envelope, func(c *matrixCell) func() {
		return func() { c.note(c.transfer(outsideHost, c.node.SMTP, c.sender.Address, c.to, c.message())) }
	}},
	{"trusted network", pipeline.SMTP, toAny | envelope, func(c *matrixCell) func() {
		return func() { c.note(c.transfer(trustedHost, c.node.SMTP, c.sender.Address, c.to, c.message())) }
	}},
	{"LMTP", pipeline.SMTP, toLocal | byOutsider | envelope, func(c *matrixCell) func() {
		return func() { c.note(c.transfer(outsideHost, c.node.LMTP, c.sender.Address, c.to, c.message())) }
	}},
	{"submission", pipeline.Submission, submitted, func(c *matrixCell) func() { return c.submission(c.to...) }},
	{"group", pipeline.Submission, submitted, (*matrixCell).group},
	{"JMAP", pipeline.JMAP, submitted, func(c *matrixCell) func() { return c.emailSubmission(nil) }},
	{"scheduled send", pipeline.JMAP, submitted, func(c *matrixCell) func() { return c.emailSubmission(fields{"HOLDFOR": "1"}) }},
	{"read receipt", pipeline.JMAP, toAny | byAccount | hasText, (*matrixCell).readReceipt},
	{"send API", pipeline.SendAPI, submitted, (*matrixCell).sendAPI},
	{"sendmail", pipeline.Sendmail, toAny | byLocalUser | envelope, (*matrixCell).sendmail},
	{"CalDAV", pipeline.Calendar, submitted, (*matrixCell).meetingByCalDAV},
	{"JMAP calendar", pipeline.Calendar, submitted, (*matrixCell).meetingByJMAP},
	{"fetching", pipeline.Fetch, toLocal | byOutsider | hasText, (*matrixCell).fetching},
	{"list", pipeline.List, submitted, (*matrixCell).listPost},
	{"redirect", pipeline.Forward, submitted | byScript, (*matrixCell).redirect},
	{"vacation", pipeline.AutoReply, submitted&^toSeveral | byScript, func(c *matrixCell) func() {
		return c.script(c.to[0], `require "vacation"; vacation :subject "%s" "%s";`, c.subject, c.text)
	}},
	{"notify", pipeline.AutoReply, submitted | byScript, func(c *matrixCell) func() {
		return c.script("x@far.test", `require "enotify"; notify :message "%s" "mailto:%s?body=%s";`, c.subject, strings.Join(c.to, ","), strings.ReplaceAll(c.text, "\r\n", "%0D%0A"))
	}},
	{"notification", pipeline.Notification, toAny, (*matrixCell).notification},
	{"bounce", pipeline.Bounce, toAny, func(c *matrixCell) func() {
		return func() { c.trigger(c.to[0], "refuse.it@far.test", c.subject) }
	}},
	{"report", pipeline.Report, toRemote, (*matrixCell).report},
}

// The addresses that SMTP clients connect from.
const outsideHost, trustedHost = "127.0.0.1", "127.0.0.7"

func (c *matrixCell) message() string {
	return fmt.Sprintf("From: %s\r\nTo: %s\r\nSubject: %s\r\nMessage-ID: <%[3]s@far.test>\r\n%s\r\n%s\r\n", c.sender.Address, strings.Join(c.to, ", "), c.subject, c.header, c.text)
}

// transfer sends a message by SMTP or LMTP, and returns the first refusal.
func (c *matrixCell) transfer(client, server, from string, to []string, message string) error {
	raw, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(client)}}).Dial("tcp", server)
	if err != nil {
		c.t.Fatal(err)
	}
	conn := textproto.NewConn(raw)
	defer conn.Close()
	lines := []string{"EHLO client.test", "MAIL FROM:<" + from + ">"}
	if server == c.node.LMTP {
		lines[0] = "LHLO client.test"
	}
	for _, address := range to {
		lines = append(lines, "RCPT TO:<"+address+">")
	}
	for _, line := range append(lines, "DATA", message+".", "QUIT") {
		if code, text, err := conn.ReadResponse(0); err != nil {
			c.t.Fatal(err)
		} else if code >= 400 {
			return &textproto.Error{Code: code, Msg: text}
		}
		_ = conn.PrintfLine("%s", line) // the next read reports a failure
	}
	return nil
}

// trigger sends a message that no guard stops, and that makes the site write another.
func (c *matrixCell) trigger(from, to, subject string) {
	c.sent++
	message := fmt.Sprintf("From: %s\r\nTo: %s\r\nSubject: %s\r\n\r\nNumber %d.\r\n", from, to, subject, c.sent)
	if err := c.transfer(trustedHost, c.node.SMTP, from, []string{to}, message); err != nil {
		c.t.Fatalf("%s: the message that triggers it was refused: %v", c, err)
	}
}

func (c *matrixCell) submission(to ...string) func() {
	return func() { c.note(submit(c.node, c.sender, to, strings.ReplaceAll(c.message(), "\r", ""))) }
}

func (c *matrixCell) group() func() {
	address := c.subject + "@example.test"
	c.must("group.add", fields{"address": address, "targets": c.to})
	return c.submission(address)
}

// listPost has the owner add the members, because those of an administrator count against no limit.
func (c *matrixCell) listPost() func() {
	address, owner := c.subject+"@example.test", []string{c.sender.Address}
	c.must("mailing-list.add", fields{"address": address, "members": owner, "owners": owner, "owners_add_external": true})
	c.jmap(c.sender).Call("MailingList/changeMembers", `{"address": $1, "add": $2}`, address, c.to)
	return c.submission(address)
}

// request returns a step that makes an HTTP request, which may be refused.
func (c *matrixCell) request(client *jmaptest.Client, method, url, contentType string, body []byte) func() {
	return func() {
		res, answer := client.Do(method, url, contentType, body)
		c.note(res.Status + " " + string(answer))
	}
}

func (c *matrixCell) call(client *jmaptest.Client, method, arguments string, values ...any) func() {
	return c.request(client, "POST", client.URL("apiUrl"), "application/json", jmaptest.JSON(`{"using": $1, "methodCalls": [[$2, $3, "c"]]}`,
		client.Using, method, jmaptest.Parse(c.t, jmaptest.JSON(`{"accountId": "`+client.AccountID+`", `+arguments+`}`, values...))))
}

// importEmail puts a message into the inbox, which is not a delivery.
func importEmail(client *jmaptest.Client, message string) (id string) {
	return client.Call("Email/import", `{"emails": {"e": {"blobId": $1, "mailboxIds": {$2: true}}}}`, client.Upload("message/rfc822", message),
		client.Call("Mailbox/query", `{"filter": {"role": "inbox"}}`).Text("ids/0")).Text("created/e/id")
}

func (c *matrixCell) emailSubmission(parameters fields) func() {
	var to []fields
	for _, address := range c.to {
		to = append(to, fields{"email": address})
	}
	client := c.jmap(c.sender)
	return c.call(client, "EmailSubmission/set", `"create": {"s": {"emailId": $1, "identityId": $2, "envelope": {"mailFrom": {"email": $3, "parameters": $4}, "rcptTo": $5}}}`,
		importEmail(client, c.message()), client.Call("Identity/get", `{}`).Text("list/0/id"), c.sender.Address, parameters, to)
}

func (c *matrixCell) readReceipt() func() {
	client := c.jmap(c.sender)
	read := importEmail(client, fmt.Sprintf("From: %s\r\nDisposition-Notification-To: %[1]s\r\nTo: %s\r\n\r\n%s\r\n", c.to[0], c.sender.Address, c.subject))
	return c.call(client, "MDN/send", `"identityId": $1, "onSuccessUpdateEmail": {"#k": {$2: true}}, "send": {"k": {"forEmailId": $3, "subject": $4, "textBody": $5,
		"disposition": {"actionMode": "manual-action", "sendingMode": "mdn-sent-manually", "type": "displayed"}}}`,
		client.Call("Identity/get", `{}`).Text("list/0/id"), "keywords/$mdnsent", read, c.subject, c.text)
}

func (c *matrixCell) sendAPI() func() {
	login := "Basic " + base64.StdEncoding.EncodeToString([]byte(c.sender.Address+":"+c.sender.Password))
	return func() {
		_, answer := c.post("/api/v1/send", map[string][]string{"Authorization": {login}, "Idempotency-Key": {c.subject}}, fields{"to": c.to, "subject": c.subject, "text": c.text})
		c.note(string(answer))
	}
}

func (c *matrixCell) sendmail() func() {
	return func() {
		cmd := exec.Command(c.Bin, append([]string{"-c", c.configOf(0), "sendmail", "-f", c.sender.Address}, c.to...)...)
		cmd.Stdin = strings.NewReader(c.message())
		text, err := cmd.CombinedOutput()
		c.note(fmt.Sprint(string(text), err))
		c.isHandled = func() bool { // the node logs why a message stays in the spool
			spooled, err := os.ReadDir(filepath.Join(c.dataDir(0), "sendmail", "maildrop"))
			if err != nil {
				c.t.Fatal(err)
			}
			return !slices.ContainsFunc(spooled, func(f os.DirEntry) bool { return !strings.Contains(c.logOf(0), f.Name()) })
		}
	}
}

func (c *matrixCell) calendarURL(address string) string {
	return "https://" + c.node.HTTPS + "/dav/calendars/" + address + "/default/"
}

func (c *matrixCell) meetingByCalDAV() func() {
	c.isMeeting = true
	text := meetingText("", c.subject, c.sender.Address, ":mailto:"+strings.Join(c.to, "\r\nATTENDEE:mailto:"), "DESCRIPTION:"+strings.ReplaceAll(c.text, "\r\n", `\n`))
	return c.request(c.jmap(c.sender), "PUT", c.calendarURL(c.sender.Address)+c.subject+".ics", "text/calendar", []byte(text))
}

func (c *matrixCell) meetingByJMAP() func() {
	c.isMeeting = true
	client, participants := c.jmap(c.sender), fields{}
	for i, address := range c.to {
		participants[fmt.Sprint("p", i)] = fields{"calendarAddress": "mailto:" + address, "expectReply": true}
	}
	return c.call(client, "CalendarEvent/set", `"sendSchedulingMessages": true, "create": {"e": {"calendarIds": {$1: true}, "title": $2, "description": $3, "start": $4, "participants": $5}}`,
		client.Call("Calendar/get", `{}`).Text("list/0/id"), c.subject, c.text, time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04:05"), participants)
}

// fetching uses another account of the node as the external one.
func (c *matrixCell) fetching() func() {
	provider, server := c.account(c.subject+"@example.test", nil), netip.MustParseAddrPort(c.node.IMAPS)
	importEmail(c.jmap(provider), c.message())
	return func() {
		var added struct{ ID string }
		err := c.admin(0, "fetch.add", fields{"address": c.to[0], "host": server.Addr(), "port": server.Port(), "user": provider.Address, "password": provider.Password}, &added)
		c.note(err)
		c.isHandled = func() bool {
			return err != nil || slices.ContainsFunc(c.must("fetch.list", fields{"address": c.to[0]}).Items(), func(source jmaptest.Value) bool {
				c.note(source)
				return source.Text("id") == added.ID && strings.Contains(source.String(), `"last_run"`)
			})
		}
	}
}

// script activates a Sieve script for the sender, and returns a step that runs it on a message.
func (c *matrixCell) script(from, format string, values ...any) func() {
	c.must("sieve.put", fields{"account": c.sender.Address, "name": "own", "text": fmt.Appendf(nil, format, values...), "activate": true})
	return func() { c.trigger(from, c.sender.Address, "Hello") }
}

func (c *matrixCell) redirect() func() {
	c.script("", `redirect "%s";`, strings.Join(c.to, `"; redirect "`))
	message := strings.Replace(c.message(), c.sender.Address, "author@far.test", 1)
	return func() {
		c.note(c.transfer(outsideHost, c.node.SMTP, "author@far.test", []string{c.sender.Address}, message))
	}
}

func (c *matrixCell) notification() func() {
	c.subject = "This is a test alert"
	c.earlier = len(c.mail())
	return func() {
		c.set("health.mail_to", c.to[0])
		c.note(c.admin(0, "alert.test", fields{}, nil))
		c.set("health.mail_to", "")
	}
}

// report receives mail from a domain that asks for DMARC reports.
func (c *matrixCell) report() func() {
	domain := c.remoteDomain(c.subject)
	c.zone.Add(fmt.Sprintf(`_dmarc.%s. TXT "v=DMARC1; p=none; rua=mailto:%s"`, domain, c.to[0]),
		fmt.Sprintf(`%s._report._dmarc.%s.far.test. TXT "v=DMARC1"`, domain, c.name))
	if err := deliverAs(bankClient, c.node.SMTP, "x@"+domain, c.Accounts[0].Address, "From: x@"+domain+"\r\n\r\nHello.\r\n"); err != nil {
		c.t.Fatal(err)
	}
	c.settle()
	return func() { c.note(c.must("reports.send", nil)) }
}
