package admin

import "time"

// MailingList is a group with list settings.
type MailingList struct {
	Address           string   `json:"address"`
	Name              string   `json:"name"`
	Posters           string   `json:"posters"`    // "members", "domain", "senders" or "anyone"
	Moderation        string   `json:"moderation"` // "none", "others" or "all"
	Owners            []string `json:"owners"`
	Senders           []string `json:"senders"` // they can always post
	OwnersAddExternal bool     `json:"owners_add_external"`
	BounceLimit       int      `json:"bounce_limit"`        // days with a bounce before a member is disabled; 0: never
	Archive           string   `json:"archive"`             // the shared folder; "": posts are not archived
	Directory         string   `json:"directory,omitempty"` // that the group comes from
	DirectMembers     int      `json:"direct_members"`      // a nested group counts once
	// Members is only in the answer to "mailing-list.show".
	Members []MailingListMember `json:"members,omitempty"`
}

// MailingListMember is a recipient of a list, or a group or an alias that leads to some.
type MailingListMember struct {
	Address    string    `json:"address"`
	Status     string    `json:"status"` // "subscribed", "unsubscribed", "disabled" (by bounces), or "group"
	Direct     bool      `json:"direct"` // it is in the list's own group, so it can be removed
	Bounces    int       `json:"bounces"`
	LastBounce time.Time `json:"last_bounce,omitzero"`
}

// MailingListRequest is the request of "mailing-list.add", "set", "show" and "remove". A nil field
// is left as it is.
type MailingListRequest struct {
	Address           string    `json:"address"`
	Members           []string  `json:"members,omitempty"` // "add" only; required unless the group exists
	Name              *string   `json:"name,omitempty"`
	Posters           *string   `json:"posters,omitempty"`
	Moderation        *string   `json:"moderation,omitempty"`
	Owners            *[]string `json:"owners,omitempty"`
	Senders           *[]string `json:"senders,omitempty"`
	OwnersAddExternal *bool     `json:"owners_add_external,omitempty"`
	BounceLimit       *int      `json:"bounce_limit,omitempty"`
	Archive           *bool     `json:"archive,omitempty"`
}

// MailingListMembersRequest is the request of "mailing-list.members".
type MailingListMembersRequest struct {
	Address string   `json:"address"`
	Add     []string `json:"add,omitempty"`
	Remove  []string `json:"remove,omitempty"`
	Resume  []string `json:"resume,omitempty"` // members who have left or were disabled get posts again
}

// AddressText is the request of "address.parse", which returns the addresses in it.
type AddressText struct {
	Text string `json:"text"` // addresses with or without names, or CSV
	// KeepWords only splits the text and removes display names. Domains and words such as "anyone" stay.
	KeepWords bool `json:"keep_words,omitempty"`
}
