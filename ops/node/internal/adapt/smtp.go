package adapt

import (
	"context"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// SMTP adapts the replica to smtpd.Store.
func SMTP(r *replica.Replica) smtpd.Store { return smtpStore{r} }

type smtpStore struct{ *replica.Replica }

func (s smtpStore) NewBody() (smtpd.Body, error) { return s.Replica.NewBody() }

func (s smtpStore) AddMessage(ctx context.Context, body smtpd.Body, msg *storepb.AddMessage) (*storepb.Result, error) {
	return s.Replica.AddMessage(ctx, body.(*replica.Upload), msg)
}

// NewSummarizer adapts mime.Summarizer to smtpd.Summarizer.
func NewSummarizer() smtpd.Summarizer { return summarizer{mime.NewSummarizer()} }

type summarizer struct{ *mime.Summarizer }

func (s summarizer) Finish() ([]byte, error) { return s.Summary().Marshal(), nil }
