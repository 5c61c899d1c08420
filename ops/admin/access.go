package admin

import "time"

// Access is what leads into an account besides its passwords: the answer of "account.access". With an AccountRequest, "account.session.end" ends the
// session or token ID, or without one all of both, and "account.second-factor.reset" removes every second factor.
type Access struct {
	Sessions      []Session     `json:"sessions"`
	SecondFactors SecondFactors `json:"second_factors"`
	// RemovedShares are the shares from outside the caller's domains that
	// "account.second-factor.reset" removed.
	RemovedShares []Share `json:"removed_shares,omitempty"`
}

// Session is a login at the mail page, or a bearer token.
type Session struct {
	ID       string    `json:"id"`
	Kind     string    `json:"kind"` // "browser", "token" or "send_token"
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
	Required      bool     `json:"required,omitempty"` // see TwoFactorRequirement
}

// AccessPath is one way into an account or to its mail. It contains no secret.
type AccessPath struct {
	// Kind is "password", "single_sign_on", "app_password", "session", "token", "admin_token", "passkey",
	// "authenticator_app", "recovery_codes", "push_subscription", "share", "forwarding", "script",
	// "identity", "scheduled_mail", "imap_urls", "fetch_source", "recovery_address", "reset_links", "calendar_share",
	// "calendar_link", "auto_reply", "waiting_mail" or "waiting_invitation".
	Kind    string   `json:"kind"`
	Account string   `json:"account,omitempty"` // the owner's address; "" for an admin token of a node
	ID      string   `json:"id,omitempty"`      // unique within the account and kind
	Name    string   `json:"name,omitempty"`    // a label, or the name of a mailbox, script or identity
	To      []string `json:"to,omitempty"`      // who gets mail or access by it
}

// Secured is the answer of "account.secure".
type Secured struct {
	Address   string       `json:"address"`
	Ended     []AccessPath `json:"ended"`
	Suspended bool         `json:"suspended"`           // the account is suspended now
	Directory string       `json:"directory,omitempty"` // the LDAP directory that has its password
}

// SecureRequest is the request of "account.secure".
type SecureRequest struct {
	Address string `json:"address"`
}
