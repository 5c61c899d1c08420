package admin

import "time"

// MailWebhook is a webhook for mail events.
type MailWebhook struct {
	Name string `json:"name"`
	// Endpoint is the URL's scheme and host. The rest may be a credential, and is never returned.
	Endpoint string `json:"endpoint"`
	// Secret is returned only by "webhook.add" and "webhook.rotate".
	Secret      string   `json:"secret,omitempty"`
	Events      []string `json:"events"`
	Domains     []string `json:"domains,omitempty"`
	Accounts    []string `json:"accounts,omitempty"`
	Fingerprint string   `json:"fingerprint,omitempty"`
	MaxBacklog  uint64   `json:"max_backlog"`
	// Paused says why nothing is sent: "administrator", "restore" or "gone".
	Paused    string `json:"paused,omitempty"`
	ChangedBy string `json:"changed_by"`

	Backlog      uint64    `json:"backlog"`
	Sent         uint64    `json:"sent"`
	Dropped      uint64    `json:"dropped"`
	LastSent     time.Time `json:"last_sent,omitzero"`
	LastDropped  time.Time `json:"last_dropped,omitzero"`
	LastError    string    `json:"last_error,omitempty"`
	LastErrorAt  time.Time `json:"last_error_at,omitzero"`
	FailingSince time.Time `json:"failing_since,omitzero"`
}

// MailWebhookRequest names a webhook, and has the settings to change. A list replaces the current one.
type MailWebhookRequest struct {
	Name string  `json:"name"`
	URL  *string `json:"url,omitempty"`
	// Events are "delivered", "deferred", "bounced" and "received". The default is all.
	Events *[]string `json:"events,omitempty"`
	// Without Domains and Accounts, the webhook gets the events of the whole site.
	Domains  *[]string `json:"domains,omitempty"`
	Accounts *[]string `json:"accounts,omitempty"`
	// Fingerprint pins the endpoint's TLS certificate by its SHA-256; "": the system's CAs verify it.
	Fingerprint *string `json:"fingerprint,omitempty"`
	MaxBacklog  *uint64 `json:"max_backlog,omitempty"`
	Paused      *bool   `json:"paused,omitempty"`
}

// MailWebhookName names a webhook.
type MailWebhookName struct {
	Name string `json:"name"`
}

// MailWebhookRotation replaces the signing secret of a webhook.
type MailWebhookRotation struct {
	Name string `json:"name"`
	// Secret is "whsec_" and 24 to 64 bytes in base64. By default, one is generated.
	Secret string `json:"secret,omitempty"`
	// Overlap is how long requests are also signed with the previous secret. The default is "24h".
	Overlap string `json:"overlap,omitempty"`
}

// MailWebhookTest is the result of sending a test event.
type MailWebhookTest struct {
	EventID string `json:"event_id"`
	Status  int    `json:"status"` // of HTTP; 0: there was no response
	Error   string `json:"error,omitempty"`
}
