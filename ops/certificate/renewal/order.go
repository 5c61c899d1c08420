package renewal

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	attemptTimeout = 15 * time.Minute
	maxChainBytes  = 32 << 10
)

// errUseless marks what makes an order not worth coming back to.
var errUseless = errors.New("the order was abandoned")

// attempt places an order, or goes on with the one that is placed, and notes how it ends.
func (s *Service) attempt(ctx context.Context, r *record, j job) error {
	c, err := s.clientOf(r)
	if err != nil {
		return err
	}
	defer c.close()
	if r.Failures++; r.Order == nil {
		r.pauseOrders(s.cfg.Now())
	}
	if err := s.save(ctx, r); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	result, err := s.pursue(limited, c, r, j)
	switch {
	case interrupted(ctx, err):
		return err
	case err != nil:
		result = s.noteError(r, j, err, c.limitedUntil(s.cfg.Now()))
	default:
		r.conclude()
	}
	if err := s.save(ctx, r); err != nil {
		return err
	}
	s.cfg.Metrics.Orders.WithLabelValues(result).Inc()
	s.cfg.Logger.Info("ACME order finished", "result", result, "names", j.Names)
	return nil
}

// conclude ends an order to which the server has given its answer, whichever that is.
func (r *record) conclude() {
	r.Order, r.Error, r.NotBefore, r.Failures = nil, "", time.Time{}, max(r.Failures-1, 0)
}

func (s *Service) pursue(ctx context.Context, c *client, r *record, j job) (result string, err error) {
	order, err := s.open(ctx, c, r, j)
	if err != nil {
		return "", err
	}
	if order.Status != acme.StatusValid && order.Status != acme.StatusProcessing {
		switch passed, err := s.validate(ctx, c, r, order); {
		case err != nil:
			return "", err
		case !passed:
			return resultRefused, nil
		case order.Status == acme.StatusInvalid:
			return "", fmt.Errorf("%w: %w", errUseless, cmp.Or(order.Error, &acme.Problem{Type: acme.StatusInvalid}))
		case j.Trial:
			return resultValidated, nil
		}
		// This also keeps a certificate from being issued after an administrator has turned ACME off, or named another server.
		if err := s.save(ctx, r); err != nil {
			return "", err
		}
	}
	chain, err := s.finalize(ctx, c, r, order)
	if err != nil {
		return "", err
	}
	if err := r.take(chain, s.cfg.Now()); err != nil {
		return "", fmt.Errorf("%w: %w", errUseless, err)
	}
	return resultIssued, nil
}

// open returns the order as the server has it now. A new one is in the record by then.
func (s *Service) open(ctx context.Context, c *client, r *record, j job) (acme.Order, error) {
	if r.Order != nil {
		return c.GetOrder(ctx, c.account, acme.Order{Location: r.Order.URL})
	}
	directory, err := c.GetDirectory(ctx)
	if err != nil {
		return acme.Order{}, err
	}
	ask := acme.Order{Profile: r.Server.Profile}
	for _, host := range j.Names {
		ask.Identifiers = append(ask.Identifiers, acme.Identifier{Type: "dns", Value: host})
	}
	if directory.RenewalInfo != "" && !j.Trial && r.IssuedTo == r.Account && slices.ContainsFunc(j.Names, r.certifies) {
		ask.Replaces, _ = acme.ARIUniqueIdentifier(r.leaf) // RFC 9773 §5; an order is good without it
	}
	order, err := c.NewOrder(ctx, c.account, ask)
	if p, ok := problemOf(err); ok && ask.Replaces != "" && p.Type != acme.ProblemTypeRateLimited && c.wire.wait.Load() == 0 {
		ask.Replaces = "" // it is replaced already, as after a restore, or the server has forgotten it
		order, err = c.NewOrder(ctx, c.account, ask)
	}
	if err != nil {
		return order, err
	}
	r.Order, r.NotBefore = &placed{job: j, URL: order.Location, Began: s.cfg.Now()}, time.Time{}
	return order, s.save(ctx, r)
}

// finalize has the certificate issued, unless a former leader did so, and fetches it.
func (s *Service) finalize(ctx context.Context, c *client, r *record, order acme.Order) (chain []byte, err error) {
	if order.Status != acme.StatusValid && order.Status != acme.StatusProcessing {
		key, err := s.openKey(keySeal, r.keyToCertify(s.cfg.Now()))
		if err != nil {
			return nil, err
		}
		request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: r.Order.Names}, key)
		if err != nil {
			return nil, err
		}
		if order, err = c.FinalizeOrder(ctx, c.account, order, request); err != nil && order.Status != acme.StatusInvalid {
			return nil, err
		}
	}
	for pause := firstPoll; order.Status == acme.StatusProcessing; pause = min(2*pause, longestPoll) {
		if !task.Sleep(ctx, pause) {
			return nil, fmt.Errorf("wait for the certificate: %w", ctx.Err())
		}
		if order, err = c.GetOrder(ctx, c.account, order); err != nil {
			return nil, err
		}
	}
	if order.Status != acme.StatusValid {
		return nil, fmt.Errorf("%w: %w", errUseless, cmp.Or(order.Error, &acme.Problem{Type: order.Status}))
	}
	chains, err := c.GetCertificateChain(ctx, c.account, order.Certificate)
	if err != nil {
		return nil, err
	}
	return chains[0].ChainPEM, nil
}

// take makes a certificate the cluster's, if it is what was ordered.
func (r *record) take(chain []byte, now time.Time) error {
	if len(chain) > maxChainBytes {
		return fmt.Errorf("the server sent a certificate chain of %d bytes; the limit is %d", len(chain), maxChainBytes)
	}
	leaf, err := parseLeaf(chain)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(r.Order.Names, func(host string) bool { return leaf.VerifyHostname(host) != nil }); i >= 0 {
		return fmt.Errorf("the server sent a certificate that does not cover %s", r.Order.Names[i])
	}
	switch {
	case !now.Before(leaf.NotAfter):
		return fmt.Errorf("the server sent a certificate that expired at %s", leaf.NotAfter.Format(time.RFC3339))
	case r.NextKey != nil && bytes.Equal(leaf.RawSubjectPublicKeyInfo, r.NextKey.Public):
		r.Key, r.NextKey = r.NextKey, nil
	case !bytes.Equal(leaf.RawSubjectPublicKeyInfo, r.Key.Public):
		return errors.New("the server sent a certificate for another key")
	}
	r.Chain, r.leaf, r.IssuedTo = string(chain), leaf, r.Account
	r.RenewAt, r.Window, r.AskAgain, r.Urgent = leaf.NotAfter.Add(-r.life()/3), time.Time{}, time.Time{}, false
	r.Issued = append(slices.DeleteFunc(r.Issued, func(at time.Time) bool { return now.Sub(at) > week }), now)
	r.Issued = r.Issued[max(0, len(r.Issued)-20):] // more would not lengthen the pause
	// An order that was under way when the administrator asked may have been for the former key.
	r.Forced = r.Forced && r.NextKey != nil
	r.Hurried, r.Failures = r.Forced, 0
	for _, host := range r.Order.Names {
		r.Names[host] = nameState{Works: r.Names[host].Works}
	}
	return nil
}

// noteError lays an error on the names that the server refuses, if it can, so that the others go on without a pause.
func (s *Service) noteError(r *record, j job, err error, limitedUntil time.Time) (result string) {
	now := s.cfg.Now()
	p, said := problemOf(err)
	if limit := limitOnNames(p); limit > 0 && limit < len(j.Names) {
		r.MaxNames = limit
		r.conclude()
		return resultRefused
	}
	if refused := refusedNames(p, j); len(refused) > 0 {
		for host, cause := range refused {
			r.fail(host, failure{cause: cause, until: limitedUntil}, now)
		}
		r.conclude()
		return resultRefused
	}
	if aboutNames(p) && p.Type != acme.ProblemTypeRateLimited {
		for _, host := range j.Names {
			state := r.Names[host]
			state.Troubled, state.Alone = true, true
			r.Names[host] = state
		}
	}
	// After an outage the same order is taken up again: its certificate may be issued already.
	final := said && p.Status < http.StatusInternalServerError && p.Type != acme.ProblemTypeRateLimited && p.Type != acme.ProblemTypeBadNonce
	if r.Order != nil && (final || errors.Is(err, errUseless) || now.Sub(r.Order.Began) > r.pause(day, day, 1)) {
		r.Order = nil
	}
	r.Error, r.LimitedUntil = oneLine(explain(err)), limitedUntil
	r.pauseOrders(now)
	if j.Trial && r.Order == nil {
		r.postpone(j)
	}
	s.cfg.Logger.Warn("failed to obtain a certificate from the ACME server", "err", r.Error, "next_try", r.earliest(j))
	return resultFailed
}

// limitOnNames is 0 unless a problem tells of one. Let's Encrypt has one for each profile, and names it nowhere but in these words.
func limitOnNames(p acme.Problem) (limit int) {
	if _, rest, found := strings.Cut(p.Detail, "cannot contain more than "); found && p.Type == acme.ProblemTypeMalformed {
		_, _ = fmt.Sscan(rest, &limit) // without a number there is none
	}
	return limit
}

func aboutNames(p acme.Problem) bool {
	return slices.Contains([]string{acme.ProblemTypeRejectedIdentifier, acme.ProblemTypeCAA, acme.ProblemTypeRateLimited}, p.Type)
}

// refusedNames are those of an order that a problem is about, with their causes. Servers name them in subproblems (RFC 8555 §6.7.1), or only in their words.
func refusedNames(p acme.Problem, j job) map[string]string {
	names, refused := j.Names, map[string]string{}
	for _, sub := range p.Subproblems {
		if slices.Contains(names, sub.Identifier.Value) {
			refused[sub.Identifier.Value] = describe(sub.Problem)
		}
	}
	if len(refused) > 0 || !aboutNames(p) {
		return refused
	}
	inName := func(c rune) bool { return c == '.' || c == '-' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' }
	for word := range strings.FieldsFuncSeq(strings.ToLower(p.Detail), func(c rune) bool { return !inName(c) }) {
		if word = strings.TrimSuffix(word, "."); slices.Contains(names, word) {
			refused[word] = describe(p)
		}
	}
	switch limit := p.Type == acme.ProblemTypeRateLimited; {
	case limit && len(refused) == len(names) && !j.Trial:
		return nil // it is on this very set of names
	case !limit && len(names) == 1:
		refused[names[0]] = describe(p)
	}
	return refused
}

// askWhenToRenew follows the server's advice (RFC 9773), by which it also tells that it will revoke the certificate. Without any, the last third of the life is the time.
func (s *Service) askWhenToRenew(ctx context.Context, r *record) error {
	c, err := s.clientOf(r)
	if err != nil {
		return err
	}
	defer c.close()
	// The pause comes first, or a leader that can save nothing would ask without end.
	r.AskAgain = s.cfg.Now().Add(firstOrderPause)
	if err := s.save(ctx, r); err != nil {
		return err
	}
	advice, err := c.GetRenewalInfo(ctx, r.leaf)
	if interrupted(ctx, err) {
		return err
	}
	wait := 6 * time.Hour
	if err != nil {
		s.cfg.Logger.Debug("failed to get ACME renewal information", "err", err)
	} else if start := advice.SuggestedWindow.Start; !start.Equal(r.Window) {
		r.Window, r.RenewAt, r.Urgent = start, advice.SelectedTime, advice.SuggestedWindow.End.Before(s.cfg.Now())
		if last := r.leaf.NotAfter.Add(-r.life() / 4); r.RenewAt.After(last) {
			r.RenewAt = last // time is left for failures
		}
	}
	if advice.RetryAfter != nil {
		wait = max(time.Until(*advice.RetryAfter), time.Minute)
	}
	r.AskAgain = s.cfg.Now().Add(r.pause(min(wait, day), day, 1))
	return s.save(ctx, r)
}
