//go:build linux

package packaging

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-smtp"
)

const (
	// user is the account of the manual's examples.
	user         = "an@example.org"
	remoteSender = "binh@" + remoteDomain
	lastLine     = "Kind regards\r\n"
)

// A message is a test message. Its subject is unique.
type message struct {
	from, to  string
	subject   string
	messageID string
	bodyBytes int // of random text, which does not compress well
}

// newMessage returns a message for the user whose body is too large to travel in the Raft log.
func newMessage() message {
	id := rand.Text()
	return message{from: remoteSender, to: user, subject: "Report " + id, messageID: id + "@" + remoteDomain, bodyBytes: 200 << 10}
}

func (msg message) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "From: %s\r\nTo: %s\r\nSubject: %s\r\nMessage-ID: <%s>\r\nDate: %s\r\n\r\n",
		msg.from, msg.to, msg.subject, msg.messageID, time.Now().Format(time.RFC1123Z))
	for line := make([]byte, 57); b.Len() < msg.bodyBytes; {
		rand.Read(line)
		b.WriteString(base64.StdEncoding.EncodeToString(line) + "\r\n")
	}
	return b.String() + lastLine
}

// connect opens a connection to a port of the machine.
func (m *machine) connect(port string) (net.Conn, error) {
	conn, err := m.site.dial(m.t.Context(), "tcp", net.JoinHostPort(m.address, port))
	if err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Now().Add(patience))
}

// connectTLS accepts any certificate, because restores and rotations replace the cluster's CA.
func (m *machine) connectTLS(port string) (*tls.Conn, error) {
	conn, err := m.connect(port)
	if err != nil {
		return nil, err
	}
	return tls.Client(conn, &tls.Config{InsecureSkipVerify: true, ServerName: m.name + ".example.org"}), nil
}

// send makes one attempt to deliver a message from the remote mail server.
func (m *machine) send(msg message) error {
	conn, err := m.connect("25")
	if err != nil {
		return err
	}
	c := smtp.NewClient(conn)
	defer c.Close()
	if err := c.Hello("mx." + remoteDomain); err != nil {
		return err
	}
	return c.SendMail(msg.from, []string{msg.to}, strings.NewReader(msg.String()))
}

// deliver delivers a new message to the user, and returns its subject.
func (m *machine) deliver() string {
	m.t.Helper()
	return m.deliverMessage(newMessage())
}

// deliverMessage retries after temporary errors, as a mail server does.
func (m *machine) deliverMessage(msg message) string {
	m.t.Helper()
	m.waitFor("the node to accept mail", func() error {
		err := m.send(msg)
		if reply, ok := err.(*smtp.SMTPError); ok && !reply.Temporary() {
			m.t.Fatalf("%s rejected mail for %s: %v", m.name, msg.to, err)
		}
		return err
	})
	m.site.inbox = append(m.site.inbox, msg.subject)
	return msg.subject
}

// withIMAP calls f in a new IMAP session of an account.
func (m *machine) withIMAP(account string, f func(*imapclient.Client) error) error {
	conn, err := m.connectTLS("993")
	if err != nil {
		return err
	}
	c := imapclient.New(conn, nil)
	defer c.Close()
	if err := c.Login(account, password).Wait(); err != nil {
		return err
	}
	return f(c)
}

// subjects reads every message of a folder in full, and returns the subjects in order. For
// a notification from the cluster itself, it returns "".
func subjects(c *imapclient.Client, folder string) (found []string, err error) {
	selected, err := c.Select(folder, nil).Wait()
	if err != nil || selected.NumMessages == 0 {
		return nil, err
	}
	var all imap.SeqSet
	all.AddRange(1, selected.NumMessages)
	text := &imap.FetchItemBodySection{Peek: true}
	messages, err := c.Fetch(all, &imap.FetchOptions{Envelope: true, BodySection: []*imap.FetchItemBodySection{text}}).Collect()
	for _, msg := range messages {
		if from := msg.Envelope.From; len(from) == 1 && from[0].Addr() != remoteSender {
			found = append(found, "")
			continue
		}
		if !strings.HasSuffix(string(msg.FindBodySection(text)), lastLine) {
			return nil, fmt.Errorf("the body of %q is incomplete", msg.Envelope.Subject)
		}
		found = append(found, msg.Envelope.Subject)
	}
	return found, err
}

// checkInbox checks that the user has each acknowledged message exactly once.
func (m *machine) checkInbox() {
	m.t.Helper()
	m.checkFolder(user, "INBOX", m.site.inbox...)
}

// checkFolder checks that a folder has exactly the given messages. It retries only if the folder
// cannot be read: a wrong answer is never acceptable.
func (m *machine) checkFolder(account, folder string, want ...string) {
	m.t.Helper()
	var got []string
	m.waitFor("IMAP", func() error {
		return m.withIMAP(account, func(c *imapclient.Client) (err error) {
			got, err = subjects(c, folder)
			return err
		})
	})
	got = slices.DeleteFunc(got, func(subject string) bool { return subject == "" })
	slices.Sort(got)
	if want = slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
		m.t.Fatalf("%s: %s of %s has %q, want %q", m.name, folder, account, got, want)
	}
}

// moveMessage moves a message from the user's inbox to a new folder.
func (m *machine) moveMessage(subject, folder string) {
	m.t.Helper()
	m.takeMessage("INBOX", subject, func(c *imapclient.Client, msg imap.SeqSet) error {
		if err := c.Create(folder, nil).Wait(); err != nil {
			return err
		}
		_, err := c.Move(msg, folder).Wait()
		return err
	})
}

func (m *machine) deleteMessage(folder, subject string) {
	m.t.Helper()
	m.takeMessage(folder, subject, func(c *imapclient.Client, msg imap.SeqSet) error {
		deleted := &imap.StoreFlags{Op: imap.StoreFlagsAdd, Flags: []imap.Flag{imap.FlagDeleted}}
		if err := c.Store(msg, deleted, nil).Close(); err != nil {
			return err
		}
		return c.Expunge().Close()
	})
}

// takeMessage finds a message of the user, and calls remove to take it out of its folder.
func (m *machine) takeMessage(folder, subject string, remove func(*imapclient.Client, imap.SeqSet) error) {
	m.t.Helper()
	must(m.t, m.withIMAP(user, func(c *imapclient.Client) error {
		all, err := subjects(c, folder)
		i := slices.Index(all, subject)
		if i < 0 {
			return fmt.Errorf("%s has no message %q: %v", folder, subject, err)
		}
		return remove(c, imap.SeqSetNum(uint32(i+1)))
	}))
	m.site.inbox = slices.DeleteFunc(m.site.inbox, func(s string) bool { return s == subject })
}
