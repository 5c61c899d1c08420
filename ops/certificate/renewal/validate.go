package renewal

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mholt/acmez/v3/acme"
	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// validationTimeout is how long the server may take over a challenge. Some never call one failed, but try on.
	validationTimeout = 2 * time.Minute
	firstPoll         = 100 * time.Millisecond
	longestPoll       = 5 * time.Second
	namesAtOnce       = 4 // servers limit requests by the second, too
)

// challengeTypes are in the order of trying. DNS-01 also works for a node that is down, and port 443 is open at more sites than port 80.
func challengeTypes() []string {
	return []string{acme.ChallengeTypeDNS01, acme.ChallengeTypeTLSALPN01, acme.ChallengeTypeHTTP01}
}

// verdict is how the validation of one name ended.
type verdict struct {
	host   string   // "": it has not
	by     string   // the type of challenge that passed
	failed *failure // nil: it passed
}

// validate has all names of an order validated, and notes in the record how each fared. One that fails does not stop the others: the server remembers those that
// passed, for the next order.
func (s *Service) validate(ctx context.Context, c *client, r *record, order acme.Order) (passed bool, err error) {
	if len(order.Authorizations) > maxNames {
		return false, fmt.Errorf("%w: the server requires too many validations (%d)", errUseless, len(order.Authorizations))
	}
	verdicts := make([]verdict, len(order.Authorizations))
	var all errgroup.Group
	all.SetLimit(namesAtOnce)
	for i, url := range order.Authorizations {
		all.Go(func() (err error) {
			verdicts[i], err = s.validateName(ctx, c, r, url, order.Status == acme.StatusInvalid)
			return err
		})
	}
	err = all.Wait()
	passed = true
	for _, v := range verdicts {
		switch {
		case !slices.Contains(r.Order.Names, v.host):
		case v.failed != nil:
			passed = false
			r.fail(v.host, *v.failed, s.cfg.Now())
			s.cfg.Logger.Info("ACME validation failed for a name", "name", v.host, "err", v.failed.cause)
		default:
			r.pass(v.host, v.by)
		}
	}
	switch {
	case !passed && !interrupted(ctx, err):
		return false, nil // the order is void, whatever else went wrong
	case err == nil && r.Order.Trial && order.Status != acme.StatusInvalid:
		for _, host := range r.Order.Names { // a server need not ask for proof of each
			r.pass(host, "")
		}
	}
	return passed, err
}

// validateName only reads the record. In an order that is void it only looks how the name has fared.
func (s *Service) validateName(ctx context.Context, c *client, r *record, url string, void bool) (verdict, error) {
	authz, err := c.GetAuthorization(ctx, c.account, url)
	if err != nil {
		return verdict{}, err
	}
	host := authz.Identifier.Value
	left := s.usable(r, authz)
	switch {
	case authz.Status != acme.StatusPending && authz.Status != acme.StatusValid && authz.Status != acme.StatusInvalid:
		return verdict{}, fmt.Errorf("%w: the validation of %s is %s", errUseless, host, authz.Status)
	case authz.Status != acme.StatusPending:
		return judge(authz, "", left), nil
	case void:
		return verdict{}, nil
	case len(left) == 0:
		return verdict{host: host, failed: &failure{cause: "none of the remaining challenge types is supported by both the ACME server and the cluster; dns-01 requires the name to be in a zone that the cluster serves"}}, nil
	}
	// A former leader may have begun, and with another type.
	i := slices.IndexFunc(authz.Challenges, func(ch acme.Challenge) bool { return ch.Status == acme.StatusProcessing })
	if i < 0 {
		i = slices.IndexFunc(authz.Challenges, func(ch acme.Challenge) bool { return ch.Type == left[0] })
	}
	challenge := authz.Challenges[i]
	if err := s.present(ctx, challenge); interrupted(ctx, err) {
		return verdict{}, err
	} else if err != nil {
		return verdict{host: host, failed: failedBy(challenge.Type, err.Error(), left, challenge.Type)}, nil
	}
	if challenge.Status == acme.StatusPending {
		if _, err := c.InitiateChallenge(ctx, c.account, challenge); err != nil {
			return verdict{}, err
		}
	}
	if authz, err = awaitValidation(ctx, c, authz); err != nil {
		return verdict{}, err // the answer stays, for the server may be asking for it
	}
	s.withdraw(ctx, challenge)
	return judge(authz, challenge.Type, left), nil
}

// usable are the types of challenge that are left for a name in this round, the best first.
func (s *Service) usable(r *record, authz acme.Authorization) (types []string) {
	allowed, state := r.Server.Challenges, r.Names[authz.Identifier.Value]
	if len(allowed) == 0 {
		allowed = challengeTypes()
	}
	for _, kind := range allowed {
		i := slices.IndexFunc(authz.Challenges, func(ch acme.Challenge) bool { return ch.Type == kind })
		// Of a validation that has ended, the server shows only the challenge that was tried (RFC 8555 §7.1.4).
		offered := i >= 0 || authz.Status != acme.StatusPending
		inZone := s.cfg.Zone.Holds("_acme-challenge." + authz.Identifier.Value)
		switch {
		case !offered || slices.Contains(state.Tried, kind) || kind == acme.ChallengeTypeDNS01 && !inZone:
		case kind == state.Works:
			types = slices.Insert(types, 0, kind)
		default:
			types = append(types, kind)
		}
	}
	return types
}

func awaitValidation(ctx context.Context, c *client, authz acme.Authorization) (_ acme.Authorization, err error) {
	for pause, waited := firstPoll, time.Duration(0); authz.Status == acme.StatusPending && waited < validationTimeout; pause = min(2*pause, longestPoll) {
		if !task.Sleep(ctx, pause) {
			return authz, ctx.Err()
		}
		waited += pause
		if authz, err = c.GetAuthorization(ctx, c.account, authz.Location); err != nil {
			return authz, err
		}
	}
	return authz, nil
}

// judge reads the end of a validation. Tried is the type of challenge that this node answered; "": none.
func judge(authz acme.Authorization, tried string, left []string) verdict {
	v, p := verdict{host: authz.Identifier.Value}, acme.Problem{Type: authz.Status, Detail: "the server did not complete the validation"}
	for _, ch := range authz.Challenges {
		if ch.Status == acme.StatusValid {
			v.by = ch.Type
		} else if ch.Error != nil {
			tried, p = ch.Type, *ch.Error
		}
	}
	switch {
	case authz.Status == acme.StatusValid:
	case tried == "" || p.Type == acme.ProblemTypeCAA:
		v.failed = failedBy(cmp.Or(tried, "validation"), describe(p), left, challengeTypes()...)
	case p.Type == acme.ProblemTypeDNS && tried != acme.ChallengeTypeDNS01: // a name without an address has none for the other port either
		v.failed = failedBy(tried, describe(p), left, acme.ChallengeTypeTLSALPN01, acme.ChallengeTypeHTTP01)
	default:
		v.failed = failedBy(tried, describe(p), left, tried)
	}
	return v
}

// failedBy is the failure of a type of challenge, which puts those in out out of this round.
func failedBy(kind, cause string, left []string, out ...string) *failure {
	return &failure{cause: kind + ": " + cause, tried: out, more: slices.ContainsFunc(left, func(other string) bool { return !slices.Contains(out, other) })}
}
