package admin

// What moves mail into and out of accounts, without their passwords.

// MovedFolder is a mailbox of an account, or one that it shall have.
type MovedFolder struct {
	Name       string `json:"name"`              // levels are separated by "/"
	Use        string `json:"use,omitempty"`     // "\Sent" and the like (RFC 6154); the account's mailbox of that use is meant, whatever its name
	Subscribed bool   `json:"subscribed"`        // shown in clients
	Mailbox    uint64 `json:"mailbox,omitempty"` // in answers: its id
	Error      string `json:"error,omitempty"`   // in answers: why there is none

	// In the answer of "export.folders" alone.

	Messages int64 `json:"messages,omitempty"`
	Bytes    int64 `json:"bytes,omitempty"`

	UIDValidity uint32 `json:"uid_validity,omitempty"`
	UIDNext     uint32 `json:"uid_next,omitempty"`
}

// ImportFoldersRequest makes the mailboxes that an account lacks (method "import.folders").
type ImportFoldersRequest struct {
	Address string        `json:"address"`
	Folders []MovedFolder `json:"folders"`
}

// AccountFolders are mailboxes of an account (the answers of "import.folders", in the order of the request, and of "export.folders").
type AccountFolders struct {
	Account uint64        `json:"account"`
	Address string        `json:"address"`
	Folders []MovedFolder `json:"folders"`
}

// ImportKnownRequest asks which messages an account got before (method "import.known").
type ImportKnownRequest struct {
	Account uint64   `json:"account"`
	Keys    [][]byte `json:"keys"` // at most MaxKnownKeys
}

// MaxKnownKeys is how many messages one request can ask about.
const MaxKnownKeys = 1000

// ImportKnown tells it for each key.
type ImportKnown struct {
	Known []bool `json:"known"`
}

// MovedMessage is what a message carries besides its bytes (the request of "import.message", whose stream is the message, and a part of the answer of
// "export.messages").
type MovedMessage struct {
	Account     uint64   `json:"account,omitempty"`
	Mailbox     uint64   `json:"mailbox,omitempty"`
	Key         []byte   `json:"key,omitempty"` // 32 bytes, by which it is known when it comes again
	Flags       uint32   `json:"flags"`         // store.Flags
	Keywords    []string `json:"keywords,omitempty"`
	DateUnix    int64    `json:"date_unix"`
	ZoneMinutes int32    `json:"zone_minutes"` // east of UTC
	OverQuota   bool     `json:"over_quota,omitempty"`
	UIDL        string   `json:"uidl,omitempty"` // the POP3 unique-id on the server that the message was imported from

	// In the answer of "export.messages" alone.

	UID   uint32 `json:"uid,omitempty"`
	Bytes int64  `json:"bytes,omitempty"` // they follow; -1: no node holds them any longer
}

// ImportedMessage is where a message lies now (the answer of "import.message"). store.ErrExists: it came before.
type ImportedMessage struct {
	UID uint32 `json:"uid"`
	// UIDLDropped is set if the message was stored without its UIDL, because the UIDL is invalid or
	// a rolling upgrade is not finished.
	UIDLDropped bool `json:"uidl_dropped,omitempty"`
}

// ExportRequest asks for the messages of a mailbox (method "export.messages"). The answer is a stream: for each message a line of JSON, a
// MovedMessage, and its bytes.
type ExportRequest struct {
	Account uint64 `json:"account"`
	Mailbox uint64 `json:"mailbox"`
	From    uint32 `json:"from"` // the first UID
}
