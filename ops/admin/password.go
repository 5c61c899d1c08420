package admin

// PasswordChanged answers "account.passwd".
type PasswordChanged struct {
	// RemovedShares are the shares that the account lost, because the new password would have opened
	// mailboxes that the domain administrator who set it may not read.
	RemovedShares []Share `json:"removed_shares,omitempty"`
}
