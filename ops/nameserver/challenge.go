package nameserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/store"
)

const (
	challengeLasts = time.Hour
	challengeTTL   = 5
	maxChallenges  = 200 // of a zone
	// secondariesTime is how long a challenge waits for the secondaries, whom the ACME server may ask as well.
	secondariesTime = 30 * time.Second
)

// challenge is a text that stands in a zone for a while, beside all others of its name.
type challenge struct {
	Name  string    `json:"name"`
	Text  string    `json:"text"`
	Until time.Time `json:"until"`
}

func (c challenge) record() dns.RR {
	return &dns.TXT{Hdr: zone.Header(c.Name, dns.TypeTXT, challengeTTL), Txt: []string{c.Text}}
}

// Publish puts a TXT record at a name for an hour, as DNS-01 needs it (RFC 8555 §8.4). It returns when all living nodes answer it, and the secondaries do or
// have had their time. store.ErrNotFound: no zone has the name.
func (s *Service) Publish(ctx context.Context, name, txt string) error {
	if txt == "" || len(txt) > 255 || strings.ContainsFunc(txt, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' || r == '"' }) {
		return invalid(fmt.Errorf("%.100q is not a valid ACME challenge value", txt))
	}
	z, err := s.changeChallenge(ctx, name, txt, func(z *stored, c challenge) error {
		byHand, err := parseLines(z.ByHand)
		switch {
		case err != nil:
			return err
		case slices.ContainsFunc(byHand, func(rr dns.RR) bool { return keyOf(rr) == setKey{name: c.Name, kind: dns.TypeCNAME} }):
			return invalid(errors.New(plain(c.Name) + " is a CNAME and cannot have a TXT record"))
		case len(z.Challenges) >= maxChallenges:
			return store.Errorf(store.ErrTooLarge, "zone %s already has %d ACME challenges", plain(z.Origin), maxChallenges)
		}
		z.Challenges = append(z.Challenges, c)
		return nil
	})
	if err != nil {
		return err
	}
	if err := s.spread(ctx); err != nil {
		return fmt.Errorf("wait for the other nodes to serve %s: %w", name, err)
	}
	s.awaitSecondaries(ctx, z)
	return ctx.Err()
}

// Withdraw takes back what Publish did. It is no error if that is gone.
func (s *Service) Withdraw(ctx context.Context, name, txt string) error {
	_, err := s.changeChallenge(ctx, name, txt, func(*stored, challenge) error { return nil })
	return store.IgnoreNotFound(err)
}

// changeChallenge removes a challenge from its zone before it calls edit.
func (s *Service) changeChallenge(ctx context.Context, name, txt string, edit func(*stored, challenge) error) (*stored, error) {
	name, err := zone.ParseName(name)
	if err != nil {
		return nil, invalid(err)
	}
	return s.change(ctx, func(sh *shelf) (*stored, error) {
		z, err := sh.zoneOf(name)
		if err != nil {
			return nil, err
		}
		z = z.clone()
		z.Challenges = slices.DeleteFunc(z.Challenges, func(c challenge) bool { return c.Name == name && c.Text == txt })
		return z, edit(z, challenge{Name: name, Text: txt, Until: s.cfg.Now().Add(challengeLasts).UTC().Truncate(time.Second)})
	})
}
