package admin

// AccountTokenRequest is the request of "account.token.add". "account.access" lists an account's
// tokens, and "account.session.end" revokes them.
type AccountTokenRequest struct {
	Address string `json:"address"`
	Label   string `json:"label"`
	// FullAccess also lets the token use JMAP, CalDAV and CardDAV. By default it can only send mail.
	FullAccess bool `json:"full_access,omitempty"`
}

// AccountToken is a new bearer token of an account.
type AccountToken struct {
	ID     string `json:"id"`
	Secret string `json:"secret"` // it cannot be shown again
}
