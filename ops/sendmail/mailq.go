package sendmail

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/store"
)

// hidden replaces an address that the caller may not see.
const hidden = "hidden"

// printQueue lists the spool and then the cluster's queue, the order in which mail passes them.
func (c Command) printQueue(ctx context.Context, n node) error {
	l := &listing{w: bufio.NewWriter(c.Stdout)}
	for i, s := range n.spools {
		if err := l.addSpool(s); err != nil && (i == 0 || !errors.Is(err, fs.ErrPermission)) {
			return err
		}
	}
	spooled := l.messages
	if err := l.addCluster(ctx, n); err != nil {
		// Monitoring must not take an unknown queue for an empty one.
		if spooled == 0 || l.messages > spooled {
			return exitError{exTempFail, errors.Join(fmt.Errorf("cannot read the cluster's queue: %w", err), l.w.Flush())}
		}
		fmt.Fprintln(c.Stderr, "quorumail: warning: showing only the local spool:", store.ErrorText(err))
	}
	return l.finish()
}

func (l *listing) addSpool(s maildrop.Spool) error {
	entries, err := s.List()
	for _, e := range entries {
		envelope := maildrop.Envelope{From: hidden, To: []string{hidden}}
		if m, err := s.Open(e.Name); err == nil {
			envelope, e.Bytes = m.Envelope, m.Content.Size()
			_ = m.Close() // it was only read
		} else if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		login, _ := maildrop.LookupUser(envelope.UID)
		l.message(e.Name, e.Bytes, e.Time, cmp.Or(envelope.From, login))
		for _, to := range envelope.To {
			l.recipient(to, "waiting in the local spool")
		}
	}
	return err
}

// addCluster uses the admin API if the caller may, and otherwise the spool's socket.
func (l *listing) addCluster(ctx context.Context, n node) error {
	if c := n.config; c != nil {
		if c.FrontEnd() {
			return nil
		}
		address := cmp.Or(c.Listeners.Admin, c.Listeners.AdminSocket)
		if address != "" && unix.Access(c.DataDir, unix.X_OK) == nil {
			client := admin.NewClient(address, c.DataDir)
			client.ConfigFile = n.configFile
			defer client.Close()
			return l.addFromAPI(ctx, client)
		}
	}
	return n.spools[0].ClusterQueue(func(q maildrop.Queued) {
		l.message(q.ID, q.Bytes, q.Time, hidden)
		l.recipient(hidden, "")
	})
}

func (l *listing) addFromAPI(ctx context.Context, client *admin.Client) error {
	var last uint64
	for from := (&admin.QueuePlace{}); from != nil; {
		var page admin.QueueList
		if err := client.Call(ctx, "queue.list", admin.QueueListRequest{From: *from}, &page); err != nil {
			return err
		}
		for _, e := range page.Entries {
			if e.Message != last {
				l.message(e.QueueID+statusMark(e), e.Bytes, e.Since, e.Sender)
			}
			l.recipient(e.Recipient, e.LastReply())
			last = e.Message
		}
		from = page.Next
	}
	return nil
}

func statusMark(e admin.QueueEntry) string {
	switch {
	case e.Held:
		return "!"
	case e.Trying:
		return "*"
	}
	return ""
}

// listing writes the format of Postfix with long queue IDs.
type listing struct {
	w        *bufio.Writer
	messages int
	bytes    int64
	reason   string // of the previous recipient
}

func (l *listing) row(id, size, arrival, address string) {
	fmt.Fprintf(l.w, "%-17s %8s %-19s %s\n", id, size, arrival, address)
}

func (l *listing) message(id string, size int64, arrival time.Time, sender string) {
	if l.messages == 0 {
		l.row("----Queue ID-----", "--Size--", "---Arrival Time----", "--Sender/Recipient------")
	} else {
		fmt.Fprintln(l.w)
	}
	if sender == "" || sender == maildrop.NullSender {
		sender = "MAILER-DAEMON"
	}
	l.row(id, strconv.FormatInt(size, 10), arrival.Local().Format("Mon Jan _2 15:04:05"), sender)
	l.messages, l.bytes, l.reason = l.messages+1, l.bytes+size, ""
}

func (l *listing) recipient(address, reason string) {
	if reason != l.reason {
		fmt.Fprintf(l.w, "%78s\n", "("+plaintext.ReplaceControls(cmp.Or(reason, "reason unavailable"), ' ')+")")
	}
	l.row("", "", "", address)
	l.reason = reason
}

func (l *listing) finish() error {
	switch l.messages {
	case 0:
		fmt.Fprintln(l.w, "Mail queue is empty")
	case 1:
		fmt.Fprintf(l.w, "\n-- %d Kbytes in 1 Request.\n", l.bytes/1024)
	default:
		fmt.Fprintf(l.w, "\n-- %d Kbytes in %d Requests.\n", l.bytes/1024, l.messages)
	}
	return l.w.Flush()
}
