package mailflow

import (
	"context"
	"errors"
	"io"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/ops/directory"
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
	return pipeline.Commit(ctx, s.Replica, msg, write)
}

func (s queueStore) PutBody(ctx context.Context, c *storepb.RuledCopy, write func(io.Writer) error) error {
	body, err := s.NewBody()
	if err != nil {
		return err
	}
	defer body.Abort()
	var msg storepb.AddMessage
	if err := pipeline.WriteBody(body, &msg, write); err != nil {
		return err
	}
	c.Summary, c.ThreadKeys = msg.Summary, replica.ThreadKeys(msg.Summary)
	c.Body, err = body.Finish(ctx)
	return err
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
