package imapd

import (
	"context"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
)

// createNamed is CREATE with the new mailbox's id in its answer (RFC 8474 §4.1).
func (s *session) createNamed(ctx context.Context, cmd *imap.Command) (answer, error) {
	ans, err := s.create(ctx, cmd)
	if err != nil {
		return ans, err
	}
	p, err := s.mailboxHere(strings.TrimSuffix(cmd.Args.(*imap.CreateArgs).Mailbox, string(delimiter)), store.RightLookup)
	if err == nil { // else another client was quick to take it away
		ans.code = imap.CodeMailboxID(p.id().String())
	}
	return ans, nil
}

// threadID is the message's THREADID (RFC 8474 §5.2), which is JMAP's threadId; "" while the cluster is being upgraded.
func (m *message) threadID() (string, error) {
	v := m.store.View()
	defer v.Close()
	threads, err := v.Threads([]store.EmailID{m.id()})
	if err != nil || threads[0] == 0 {
		return "", err
	}
	return threads[0].String(), nil
}
