package admin

import "time"

// The outcomes of a message in a TraceRow.
const (
	TraceRejected    = "rejected" // with a 5xx reply during SMTP
	TraceDeferred    = "deferred" // with a 4xx reply during SMTP, so the sender may try again
	TraceQuarantined = "quarantined"
	TraceHeld        = "held"
	TraceQueued      = "queued"
	TraceFailed      = "failed"
	TraceJunk        = "junk"
	TraceDelivered   = "delivered"
	TraceDeleted     = "deleted"
)

// TraceOutcomes returns all outcomes, those that need attention first.
func TraceOutcomes() []string {
	return []string{TraceRejected, TraceDeferred, TraceQuarantined, TraceHeld, TraceQueued, TraceFailed, TraceJunk, TraceDelivered, TraceDeleted}
}

// TraceFilter selects messages. All of its conditions must hold. A whole address, IP address,
// network or queue ID matches exactly. Any other word matches a part of an address, a Message-ID,
// a HELO name or a reply.
type TraceFilter struct {
	Text      string    `json:"text,omitempty"`  // words that are searched in all fields
	Exact     bool      `json:"exact,omitempty"` // Text is one whole address, Message-ID or queue ID
	Sender    string    `json:"sender,omitempty"`
	Recipient string    `json:"recipient,omitempty"`
	Outcomes  []string  `json:"outcomes,omitempty"` // any of these
	Since     time.Time `json:"since,omitzero"`
	Until     time.Time `json:"until,omitzero"`
}

// TraceSearchRequest asks for a page of accepted and rejected mail (method "trace.search").
type TraceSearchRequest struct {
	Filter TraceFilter `json:"filter"`
	From   TraceCursor `json:"from"`  // the Next of the previous page; zero for the newest mail
	Limit  int         `json:"limit"` // 0: DefaultTraces; at most MaxTraces
}

// TraceCursor is a position in the accepted mail and in the rejected mail.
type TraceCursor struct {
	Day       uint32 `json:"day,omitempty"`
	QueueID   string `json:"queue_id,omitempty"`
	Rejection string `json:"rejection,omitempty"`
}

// TracePage lists mail, the newest first. The work for one page is bounded, so a page can be short
// or empty although it has a Next.
type TracePage struct {
	Rows        []TraceRow   `json:"rows"`
	Next        *TraceCursor `json:"next,omitempty"`
	Unreachable []string     `json:"unreachable,omitempty"` // nodes whose rejections are missing because they did not respond
	Outdated    []string     `json:"outdated,omitempty"`    // nodes whose version records no rejections
}

// TraceRow is an accepted message, or a rejection during SMTP.
type TraceRow struct {
	ID         string    `json:"id"` // the queue ID of an accepted message; a rejection has an ID of its own
	Time       time.Time `json:"time"`
	Node       string    `json:"node"`
	Outcomes   []string  `json:"outcomes"`         // several if they differ by recipient
	Sender     *string   `json:"sender,omitempty"` // "" for the null sender; absent before MAIL
	Recipients []string  `json:"recipients,omitempty"`
	Omitted    int       `json:"omitted,omitempty"` // further recipients
	Client     string    `json:"client,omitempty"`
	Helo       string    `json:"helo,omitempty"`
	Account    string    `json:"account,omitempty"` // who submitted it
	MessageID  string    `json:"message_id,omitempty"`
	QueueID    string    `json:"queue_id,omitempty"`

	// Only a rejection has these fields.
	Stage  string `json:"stage,omitempty"`  // connect, helo, mail, rcpt or data
	Reply  string `json:"reply,omitempty"`  // as it was sent
	Reason string `json:"reason,omitempty"` // such as "unknown-recipient" or "greylisted"
	Checks string `json:"checks,omitempty" admin:"text"`
}
