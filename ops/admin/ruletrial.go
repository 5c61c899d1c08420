package admin

// RuleTrial asks what the site's rules would do with a message (method "policy.try").
type RuleTrial struct {
	Message   []byte   `json:"message"` // as any editor or mail program saved it
	Client    string   `json:"client,omitempty"`
	From      string   `json:"from,omitempty"` // "": the null sender
	To        []string `json:"to,omitempty"`
	Direction string   `json:"direction"` // in, out
}

// RuleVerdict is the answer.
type RuleVerdict struct {
	Verdict   string      `json:"verdict"` // accept, tag, tempfail, hold, reject
	Reply     string      `json:"reply,omitempty"`
	Headers   []string    `json:"headers,omitempty"` // that would be put on top
	Rules     []string    `json:"rules"`             // that counted
	Matches   []RuleMatch `json:"matches"`
	Truncated bool        `json:"truncated,omitempty"` // the message has more than is looked at

	// SkipsAttachmentCheck reports that an allow-attachments rule counted. The test assumes that the
	// sender is authenticated.
	SkipsAttachmentCheck bool `json:"skips_attachment_check,omitempty"`
}

// RuleMatch is a rule that matched.
type RuleMatch struct {
	ID      string `json:"id"`
	Action  string `json:"action"`
	Where   string `json:"where"`
	Excerpt string `json:"excerpt"`
	Counts  bool   `json:"counts"`           // false: a rule before it allowed the message
	Legacy  bool   `json:"legacy,omitempty"` // see Rule.Legacy
}
