package admin

// MovedRequest says where split delivery takes the mail of existing accounts (method "route.moved").
type MovedRequest struct {
	Names   []string `json:"names"`             // addresses of accounts, or domains for all of their accounts
	Pending bool     `json:"pending,omitempty"` // to the old server; otherwise here
}

// MovedResult is the answer to a MovedRequest.
type MovedResult struct {
	Accounts int `json:"accounts"`
}
