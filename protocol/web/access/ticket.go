package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/webauthn"

	"github.com/quorumail/quorumail/store/state"
)

// ticket is what one step hands to the next, which may come to another node. The browser carries it, and can read but not change it.
type ticket struct {
	For      purpose
	Issued   time.Time
	Revision uint64                // of the cluster's memos when it was issued
	Login    Login                 `json:",omitzero"`  // who has shown the password; nobody for a login by passkey alone
	Secret   string                `json:",omitempty"` // of an authenticator app that is being set up
	Ceremony *webauthn.SessionData `json:",omitempty"` // with the challenge for a passkey

	ResetLink    string `json:",omitempty"` // the id of the reset link that was shown in place of the password
	SecondFactor bool   `json:",omitempty"` // a second factor was shown too
}

type purpose string

const (
	forSecondFactor purpose = "second factor"
	forPasskey      purpose = "passkey"
	forNewPasskey   purpose = "new passkey"
	forNewPassword  purpose = "new password"
	forNewTOTP      purpose = "new totp"
)

// ticketTime is enough to find one's phone, or to install an app on it.
const ticketTime = 15 * time.Minute

// spent tells whether a second factor of the account was used or changed since the ticket was issued.
func (t ticket) spent(f *factors) bool { return f.revision > t.Revision }

func (k *Keeper) issue(v *state.View, t ticket) (string, error) {
	cluster, err := v.Cluster()
	if err != nil {
		return "", err
	}
	t.Issued, t.Revision = k.cfg.Now(), cluster.GetMemoRevision()
	raw, err := json.Marshal(t)
	if err != nil {
		return "", err
	}
	return k.sign(base64.RawURLEncoding.EncodeToString(raw))
}

func (k *Keeper) sign(body string) (string, error) {
	key, err := k.cfg.TicketKey()
	if err != nil {
		return "", err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(body))
	return body + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)), nil
}

// readTicket says ErrExpired of everything but a fresh ticket of this cluster for that purpose.
func (k *Keeper) readTicket(text string, want purpose) (t ticket, err error) {
	body, _, _ := strings.Cut(text, ".")
	signed, err := k.sign(body)
	if err != nil {
		return ticket{}, err
	}
	if !hmac.Equal([]byte(signed), []byte(text)) {
		return ticket{}, ErrExpired
	}
	raw, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil || json.Unmarshal(raw, &t) != nil || t.For != want || k.cfg.Now().Sub(t.Issued).Abs() > ticketTime {
		return ticket{}, ErrExpired
	}
	return t, nil
}

// factorsOf reads the factors of who has shown a password, if the ticket is unspent and that is still the password.
func factorsOf(v *state.View, t ticket) (*factors, error) {
	own, err := owner(v, t.Login.Account)
	if err != nil {
		return nil, err
	}
	f, err := loadFactors(v, own.Account)
	if err == nil && (own.Stamp != t.Login.Stamp || t.spent(f) || !f.on()) {
		return nil, ErrExpired
	}
	return f, err
}
