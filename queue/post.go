package queue

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Post takes a message that this site wrote itself, in one command with changes of memos. It has no envelope sender, and nobody is told if it does not
// arrive. store.ErrNotFound: all addresses are of this site, and none exists.
func (m *Manager) Post(ctx context.Context, to []string, memos []*storepb.MemoChange, write func(io.Writer) error) error {
	now := m.cfg.Now()
	mail := pipeline.SystemMail{QueueID: smtp.NewQueueID(now), Now: now, Memos: memos, Write: func(w io.Writer, _ []string) error { return write(w) }}
	for _, address := range to {
		route, err := pipeline.Resolve(ctx, m.cfg.Resolver, address)
		if err != nil && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrInvalid) {
			return fmt.Errorf("find %s: %w", address, err)
		}
		mail.To = append(mail.To, route)
	}
	return pipeline.Report.Send(ctx, m.cfg.Store, mail)
}
