package access

import (
	"context"
	"encoding/binary"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// BeginPasskey makes the challenge for a login. With the ticket of LogIn the passkey is the second factor. Without one it is both, so its device has to
// verify the user, by a PIN, a finger or a face.
func (k *Keeper) BeginPasskey(ctx context.Context, c Client, ticketText string) (Challenge, error) {
	party, err := relyingParty(c.Host)
	if err != nil {
		return Challenge{}, err
	}
	v, err := k.view(ctx)
	if err != nil {
		return Challenge{}, err
	}
	defer v.Close()
	var assertion *protocol.CredentialAssertion
	var t ticket
	if ticketText == "" {
		assertion, t.Ceremony, err = party.BeginDiscoverableLogin(webauthn.WithUserVerification(protocol.VerificationRequired))
	} else if t, err = k.readTicket(ticketText, forSecondFactor); err == nil {
		assertion, t.Ceremony, err = beginAfterPassword(v, party, t)
	}
	if err != nil {
		return Challenge{}, err
	}
	t.For = forPasskey
	text, err := k.issue(v, t)
	return Challenge{text, assertion.Response}, err
}

func beginAfterPassword(v *state.View, party *webauthn.WebAuthn, t ticket) (*protocol.CredentialAssertion, *webauthn.SessionData, error) {
	f, err := factorsOf(v, t)
	if err != nil {
		return nil, nil, err
	}
	h := f.holder(t.Login, party)
	if len(h.credentials) == 0 {
		return nil, nil, store.Errorf(store.ErrInvalid, "the account has no passkey for %s", party.Config.RPID)
	}
	return party.BeginLogin(h, webauthn.WithUserVerification(protocol.VerificationDiscouraged))
}

// LogInByPasskey ends a login; answer is the browser's PublicKeyCredential in JSON. Signatures cannot be guessed, so nothing is throttled, and wrong
// codes do not keep the owner out. store.ErrDenied, store.ErrInvalid, ErrExpired.
func (k *Keeper) LogInByPasskey(ctx context.Context, c Client, ticketText string, answer []byte) (Step, error) {
	t, err := k.readTicket(ticketText, forPasskey)
	if err != nil {
		return Step{}, err
	}
	party, err := relyingParty(c.Host)
	if err != nil {
		return Step{}, err
	}
	if party.Config.RPID != t.Ceremony.RelyingPartyID {
		return Step{}, denied("the challenge is for another host name")
	}
	parsed, err := protocol.ParseCredentialRequestResponseBytes(answer)
	if err != nil {
		return Step{}, store.Errorf(store.ErrInvalid, "invalid passkey response: %w", err)
	}
	if t.Login.Account == 0 {
		t.Ceremony.UserID = parsed.Response.UserHandle
		if t.Login, err = k.claimedBy(ctx, parsed); err != nil {
			return Step{}, err
		}
	}
	return k.finish(ctx, c, t, func(f *factors) error {
		used, err := party.ValidateLogin(f.holder(t.Login, party), *t.Ceremony, parsed)
		if err != nil {
			return denied("passkey: " + err.Error())
		}
		if used.Authenticator.CloneWarning { // WebAuthn §6.1.1
			return denied("the passkey's signature counter decreased, so it may have been cloned")
		}
		p := f.passkey(used.ID)
		p.Credential, p.LastUsed = *used, k.cfg.Now()
		return nil
	})
}

// claimedBy is the account that has the passkey which an answer names. Nothing is proven yet.
func (k *Keeper) claimedBy(ctx context.Context, answer *protocol.ParsedCredentialAssertionData) (Login, error) {
	if len(answer.Response.UserHandle) != 8 {
		return Login{}, denied("the passkey does not identify an account")
	}
	v, err := k.view(ctx)
	if err != nil {
		return Login{}, err
	}
	defer v.Close()
	f, err := loadFactors(v, store.AccountID(binary.BigEndian.Uint64(answer.Response.UserHandle)))
	if err != nil {
		return Login{}, err
	}
	if f.passkey(answer.RawID) == nil {
		return Login{}, denied("unknown passkey")
	}
	return owner(v, f.account)
}
