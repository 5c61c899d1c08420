package admin

import "time"

// Access is what leads into an account besides its passwords: the answer of "account.access". With an AccountRequest, "account.session.end" ends the
// session or token ID, or without one all of both, and "account.second-factor.reset" removes every second factor.
type Access struct {
	Sessions      []Session     `json:"sessions"`
	SecondFactors SecondFactors `json:"second_factors"`
}

// Session is a login at the mail page, or a bearer token.
type Session struct {
	ID       string    `json:"id"`
	Kind     string    `json:"kind"` // "browser" or "token"
	Label    string    `json:"label"`
	Created  time.Time `json:"created"`
	LastUsed time.Time `json:"last_used,omitzero"`
	From     string    `json:"from,omitempty"`
}

// SecondFactors are those of an account.
type SecondFactors struct {
	App           bool     `json:"authenticator_app"`
	Passkeys      []string `json:"passkeys"` // their labels
	RecoveryCodes int      `json:"recovery_codes"`
}
