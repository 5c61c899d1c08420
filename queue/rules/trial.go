package rules

import (
	"bytes"
	"context"
	"io"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Trial is a message on which rules are tried.
type Trial struct {
	Account store.AccountID
	Script  *sieve.Script // in place of the account's active one; nil: that
	From    string        // the envelope's sender; "": a bounce
	To      string        // "": the account's address
	Junk    bool
	Message []byte // with CRLF
}

// Try says what a delivery would do, in the lines of a trace, and whether a rule would fail. Nothing is stored, sent or counted.
func (s *Sorter) Try(ctx context.Context, t Trial) (lines []string, failure *sieve.Error, err error) {
	if err := s.Store.ReadBarrier(ctx); err != nil {
		return nil, nil, err
	}
	v := s.Store.View()
	defer v.Close()
	dry := &Sorter{Store: dryRun{s.Store}, Limiter: dryRun{}, Metrics: NewMetrics(), Zone: s.Zone, Scan: s.Scan,
		Scripts: s.Scripts, Policy: s.Policy, Directory: s.Directory, Letters: s.Letters, Version: s.Version, Logger: s.Logger}
	r, err := dry.newRun(ctx, v, delivery{message: &storepb.QueueMessage{EnvelopeFrom: t.From}, account: t.Account, to: t.To, junk: t.Junk,
		content: io.NewSectionReader(bytes.NewReader(t.Message), 0, int64(len(t.Message)))})
	if err != nil {
		return nil, nil, err
	}
	if t.Script != nil {
		r.plan.Own = &scripts.Runnable{Name: t.Script.Name(), Script: t.Script}
	}
	if err := r.decide(ctx); err != nil {
		return nil, nil, err
	}
	lines = r.ruling.Notes
	for _, c := range r.ruling.Copies {
		if c.Note != "" {
			lines = append(lines, c.Note)
		}
	}
	return lines, r.failure, nil
}

// dryRun stores nothing, and permits everything.
type dryRun struct{ Store }

func (dryRun) PutBody(context.Context, *storepb.RuledCopy, func(io.Writer) error) error { return nil }

func (dryRun) Permits(context.Context, store.AccountID, smtp.Address, bool) (bool, error) {
	return true, nil
}
