package mailflow

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// queueStore adapts the replica to queue.Store and rules.Store.
type queueStore struct{ *replica.Replica }

func (s queueStore) OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	return s.Replica.OpenBody(ctx, id)
}

func (s queueStore) AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	body, err := s.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort() // does nothing after AddMessage
	if msg.Summary, err = writeSummarized(body, write); err != nil {
		return nil, err
	}
	return s.Replica.AddMessage(ctx, body, msg)
}

func (s queueStore) PutBody(ctx context.Context, c *storepb.RuledCopy, write func(io.Writer) error) error {
	body, err := s.NewBody()
	if err != nil {
		return err
	}
	defer body.Abort()
	if c.Summary, err = writeSummarized(body, write); err != nil {
		return err
	}
	c.ThreadKeys = replica.ThreadKeys(c.Summary)
	c.Body, err = body.Finish(ctx)
	return err
}

// writeSummarized writes a message to body and returns its summary.
func writeSummarized(body io.Writer, write func(io.Writer) error) ([]byte, error) {
	summary := mime.NewSummarizer()
	if err := write(io.MultiWriter(body, summary)); err != nil {
		return nil, fmt.Errorf("write the message: %w", err)
	}
	return summary.Summary().Marshal(), nil
}

// queueResolver adapts the directory to queue.Resolver.
type queueResolver struct{ *directory.Directory }

func (r queueResolver) Resolve(ctx context.Context, a smtp.Address) ([]state.Recipient, bool, error) {
	boxes, err := r.Directory.Resolve(ctx, a)
	if errors.Is(err, smtpd.ErrNotLocal) {
		return nil, false, nil
	}
	return boxes, true, err
}
