package directory

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// SCRAM sends one salt and iteration count before it knows which of the account's passwords the
// client has, so all passwords of an account need a verifier with the same parameters. A verifier
// can only be derived while its password is at hand. To lower the iteration count, each password
// therefore gets a second verifier at its next login, and the account switches when all have one.
// Credential.Scram holds the verifiers, separated by spaces. More than one needs store.FormatGuards.

// scramParams are the parameters that a verifier was derived with.
type scramParams struct {
	salt       string
	iterations int
}

func paramsOf(v sasl.SCRAM) scramParams { return scramParams{string(v.Salt), v.Iterations} }

// compatible reports whether Cyrus SASL accepts the parameters.
func (p scramParams) compatible() bool { return p.iterations <= sasl.CompatibleSCRAMIterations }

// verifiers returns the readable verifiers of a credential, oldest first.
func verifiers(c *storepb.Credential) (list []sasl.SCRAM) {
	for stored := range strings.FieldsSeq(c.GetScram()) {
		if v, err := sasl.ParseSCRAM(stored); err == nil {
			list = append(list, v)
		}
	}
	return list
}

func hasVerifier(c *storepb.Credential, p scramParams) bool {
	return slices.ContainsFunc(verifiers(c), func(v sasl.SCRAM) bool { return paramsOf(v) == p })
}

// withoutVerifier counts the credentials that cannot log in with the parameters p.
func withoutVerifier(credentials []*storepb.Credential, p scramParams) (n int) {
	for _, c := range credentials {
		if !hasVerifier(c, p) {
			n++
		}
	}
	return n
}

// activeParams returns the parameters that clients are sent for an account. They are those of a
// verifier of the account password, or else of the first app password: the newest verifier among
// those that suit the most credentials. ok is false if no credential has a verifier.
func activeParams(credentials []*storepb.Credential) (active scramParams, ok bool) {
	var candidates []sasl.SCRAM
	for _, c := range credentials {
		if list := verifiers(c); len(list) > 0 && (candidates == nil || c.GetKind() == kindPassword) {
			candidates = list
		}
	}
	for _, v := range candidates {
		if p := paramsOf(v); !ok || withoutVerifier(credentials, p) <= withoutVerifier(credentials, active) {
			active, ok = p, true
		}
	}
	return active, ok
}

// wantedParams returns the parameters for which a password needs verifiers, given the credentials
// that the account keeps: the active ones, followed by those that the account is switching to.
func (t *tuning) wantedParams(kept []*storepb.Credential) []scramParams {
	active, ok := activeParams(kept)
	if !ok {
		return []scramParams{{string(sasl.NewSalt()), t.scramRounds}}
	}
	next := scramParams{active.salt, t.scramRounds}
	if active.compatible() || !next.compatible() || !t.severalVerifiers {
		return []scramParams{active}
	}
	for _, c := range kept { // the switch may have begun under another setting
		for _, v := range verifiers(c) {
			if p := paramsOf(v); p.compatible() && p.salt == active.salt {
				next = p
			}
		}
	}
	return []scramParams{active, next}
}

// scramFor returns Credential.Scram for a new password of an account that keeps other credentials.
func (s *secrets) scramFor(ctx context.Context, password string, kept []*storepb.Credential) (string, error) {
	return s.completeVerifiers(ctx, password, nil, s.tuning.Load().wantedParams(kept))
}

// completeVerifiers returns Credential.Scram with verifiers for exactly the wanted parameters. It
// derives those that old, which may be nil, does not have.
func (s *secrets) completeVerifiers(ctx context.Context, password string, old *storepb.Credential, wanted []scramParams) (string, error) {
	var stored []string
	for _, p := range wanted {
		list := slices.DeleteFunc(verifiers(old), func(v sasl.SCRAM) bool { return paramsOf(v) != p })
		if len(list) == 0 {
			var err error
			if list, err = s.hasher.SCRAMVerifiers(ctx, password, []byte(p.salt), p.iterations); err != nil {
				return "", err
			}
		}
		for _, v := range list {
			stored = append(stored, v.String())
		}
	}
	if !s.tuning.Load().severalVerifiers {
		stored = stored[:1]
	}
	return strings.Join(stored, " "), nil
}

// kept returns the credentials whose SCRAM parameters bind a new credential with the given id.
func (d *Directory) kept(account uint64, id string) (list []*storepb.Credential, err error) {
	err = d.local(func(v *state.View) error {
		list, err = v.Credentials(store.AccountID(account))
		return store.IgnoreNotFound(err)
	})
	return slices.DeleteFunc(withoutImported(list), func(c *storepb.Credential) bool { return c.GetId() == id }), err
}

// withoutImported leaves out imported hashes, whose low iteration counts must not be inherited.
func withoutImported(credentials []*storepb.Credential) []*storepb.Credential {
	return slices.DeleteFunc(slices.Clone(credentials), func(c *storepb.Credential) bool { return sasl.IsImported(c.GetArgon2()) })
}
