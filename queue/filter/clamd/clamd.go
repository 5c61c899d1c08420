package clamd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// Port is where clamd listens when nothing else is said.
const Port = 3310

// Large says how a message is scanned that is longer than clamd takes.
type Large string

// The ways of Large.
const (
	Parts     Large = "parts"     // each part by itself, and in pieces where it is too long, too
	Beginning Large = "beginning" // as much as clamd takes
)

// Config says where clamd is, and what follows from its answers.
type Config struct {
	Addresses []string      // as reach.Parse makes them; at least one
	Infected  filter.Action // of a message with a virus; Accept stands for Reject
	Large     Large         // "" stands for Parts
}

// Scanner is a filter.Checker.
type Scanner struct {
	cfg    Config
	dialer *reach.Dialer
	takes  atomic.Int64 // how long a stream clamd takes, as far as is known; 0: it has refused none
}

var _ filter.Checker = (*Scanner)(nil)

// New makes a Scanner.
func New(c Config) *Scanner {
	if c.Infected == filter.Accept {
		c.Infected = filter.Reject
	}
	return &Scanner{cfg: c, dialer: reach.NewDialer(c.Addresses)}
}

// NeedsContent implements filter.Checker.
func (s *Scanner) NeedsContent(filter.Direction) bool { return true }

// Check implements filter.Checker.
func (s *Scanner) Check(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if m.Open == nil {
		return filter.Verdict{}, filter.ErrNoContent
	}
	v, err := s.checkMessage(ctx, m)
	if err != nil || v.Action != filter.Accept {
		return v, err
	}
	// clamd does not decode the files inside a calendar.
	var found string
	cut, err := m.CalendarFiles(ctx, func(file io.Reader) (more bool, err error) {
		found, err = s.scan(ctx, file)
		return !virus(found), err
	})
	switch {
	case virus(found):
		return s.verdict(found, false), err
	case cut || errors.Is(err, errTooLong):
		return tooComplex(), nil
	}
	return v, err
}

func tooComplex() filter.Verdict {
	return filter.Verdict{Action: filter.Quarantine, Notes: []string{"clamd: " + errTooComplex.Error()}}
}

func (s *Scanner) checkMessage(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	found, err := s.scanAll(ctx, m)
	if !errors.Is(err, errTooLong) {
		return s.verdict(found, false), err
	}
	if s.cfg.Large == Beginning {
		found, err = s.scanBeginning(ctx, m.Open)
		return s.verdict(found, true), err
	}
	found, cut, err := s.scanParts(ctx, m)
	if errors.Is(err, errTooComplex) {
		return tooComplex(), nil
	}
	return s.verdict(found, cut), err
}

// scanAll has the whole message scanned.
func (s *Scanner) scanAll(ctx context.Context, m *filter.Message) (found string, err error) {
	r, err := m.Open()
	if err != nil {
		return "", fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	return s.scan(ctx, r)
}

// smallestPiece is what any clamd takes.
const smallestPiece = 4 << 10

// scanBeginning has as much scanned as clamd takes.
func (s *Scanner) scanBeginning(ctx context.Context, open func() (io.ReadCloser, error)) (found string, err error) {
	for {
		n := max(s.takes.Load(), smallestPiece)
		r, err := open()
		if err != nil {
			return "", fmt.Errorf("open the message: %w", err)
		}
		found, err = s.scan(ctx, io.LimitReader(r, n))
		_ = r.Close() // it was only read
		if !errors.Is(err, errTooLong) || n == smallestPiece {
			return found, err
		}
	}
}

// verdict is what follows from the name of what was found, "" for nothing; cut: not all was looked at.
func (s *Scanner) verdict(found string, cut bool) filter.Verdict {
	switch {
	case found == "" && cut:
		return filter.Verdict{Notes: []string{i18n.Stored("scan.partial", "clamd: too large, only partly scanned")}}
	case found == "":
		return filter.Verdict{}
	case !virus(found):
		return filter.Verdict{Signs: []filter.Sign{{Name: "CLAMD_HEURISTIC", Points: 4}}, Notes: []string{"clamd: " + found}}
	}
	return filter.Verdict{Action: s.cfg.Infected, Reply: "Message contains a virus: " + found, Notes: []string{i18n.Stored("scan.virus", "clamd: virus %s", found)}}
}

// virus tells whether what was found is one, and not only a sign of spam, behind which one may still hide.
func virus(found string) bool { return found != "" && !strings.HasPrefix(found, "Heuristics.") }

// Probe asks whether it is clamd that answers.
func (s *Scanner) Probe(ctx context.Context) error {
	answer, err := s.ask(ctx, "PING", nil)
	if err != nil {
		return err
	}
	if answer != "PONG" {
		return i18n.Errorf(nil, "scan.not-clamd", "the service at this address is not clamd: it replied %q", answer)
	}
	return nil
}
