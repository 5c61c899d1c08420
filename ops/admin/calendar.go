package admin

// Calendar is a calendar of an account.
type Calendar struct {
	Address string          `json:"address"`
	ID      string          `json:"id"`
	Name    string          `json:"name"`
	Color   string          `json:"color,omitempty"`
	Objects int             `json:"objects"` // events and tasks; a series counts once
	Shares  []CalendarShare `json:"shares"`
	HasLink bool            `json:"has_link"` // a secret link shows it without a login
}

// CalendarShare gives somebody access to a calendar.
type CalendarShare struct {
	Who    string `json:"who"`    // the address of an account or a group, or a domain
	Access string `json:"access"` // "free-busy", "read" or "write"
}

// CalendarRequest names a calendar, for "calendar.delete" and "calendar.export". For "calendar.list"
// it names an account, or nothing for all shared calendars.
type CalendarRequest struct {
	Address  string `json:"address,omitempty"`
	Calendar string `json:"calendar,omitempty"` // its id or name; "": the default calendar
}

// CalendarCreateRequest is the request of "calendar.create". If no account has the address and
// there are shares, a shared account is created for the calendar.
type CalendarCreateRequest struct {
	Address string          `json:"address"`
	Name    string          `json:"name"`
	Color   string          `json:"color,omitempty"`
	Shares  []CalendarShare `json:"shares,omitempty"`
}

// CalendarShareRequest is the request of "calendar.share" and, without Access, of "calendar.unshare".
type CalendarShareRequest struct {
	Address  string `json:"address"`
	Calendar string `json:"calendar,omitempty"`
	Who      string `json:"who"`
	Access   string `json:"access,omitempty"`
}

// HolidaysRequest is the request of "calendar.holidays".
type HolidaysRequest struct {
	Address  string `json:"address"`            // of the shared account; everybody in its domain sees the calendar
	Language string `json:"language,omitempty"` // "vi" (the default) or "en"
}

// MaxImportBytes bounds the data of one request of "calendar.import" or "contact.import".
const MaxImportBytes = 1 << 20

// CalendarImportRequest is the request of "calendar.import". It sends no invitations.
type CalendarImportRequest struct {
	Address  string `json:"address"`
	Calendar string `json:"calendar,omitempty"` // its id or name; "": the default calendar
	// Create has the properties for the case that no calendar has the id Calendar yet.
	Create  *CalendarProperties `json:"create,omitempty"`
	Objects []CalendarObject    `json:"objects,omitempty"`
	// Replace also updates an object that the calendar has, unless the stored version is newer.
	Replace bool `json:"replace,omitempty"`
}

// CalendarProperties are what a migration keeps of a calendar besides its objects.
type CalendarProperties struct {
	Name        string   `json:"name,omitempty"`
	Color       string   `json:"color,omitempty"`
	Description string   `json:"description,omitempty"`
	TimeZone    string   `json:"time_zone,omitempty"`
	Types       []string `json:"types,omitempty"` // such as "VEVENT"; none: events and tasks
	Order       int      `json:"order,omitempty"`
	Transparent bool     `json:"transparent,omitempty"` // its events do not make the owner busy
}

// CalendarObject is an iCalendar text with the components of one UID.
type CalendarObject struct {
	Name string `json:"name,omitempty"` // the last segment of its CalDAV URL; "": a new one
	Data []byte `json:"data"`
}

// AddressBook is an address book of an account.
type AddressBook struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Contacts int    `json:"contacts"`
}

// AddressBookRequest names an account for "contact.books", and an address book for "contact.export".
type AddressBookRequest struct {
	Address string `json:"address"`
	Book    string `json:"book,omitempty"` // its id or name; "": the personal address book
}

// ContactImportRequest is the request of "contact.import". A card replaces the one with its UID,
// unless that is newer.
type ContactImportRequest struct {
	Address string `json:"address"`
	Book    string `json:"book,omitempty"` // its id or name; "": the personal address book
	// Create has the properties for the case that no address book has the id Book yet.
	Create *AddressBookProperties `json:"create,omitempty"`
	Cards  [][]byte               `json:"cards,omitempty"` // one vCard each
}

// AddressBookProperties are what a migration keeps of an address book besides its cards.
type AddressBookProperties struct {
	Name        string `json:"name,omitempty"`
	Description string `json:"description,omitempty"`
}

// ImportedItems counts what an import did with events, tasks or contacts.
type ImportedItems struct {
	Created   int           `json:"created"`
	Updated   int           `json:"updated"`
	Unchanged int           `json:"unchanged"`
	Refused   []RefusedItem `json:"refused,omitempty"`
	Warnings  []string      `json:"warnings,omitempty"` // what was not understood in a file
}

// RefusedItem is an event, task or contact that could not be stored.
type RefusedItem struct {
	Title  string `json:"title"`
	Reason string `json:"reason"`
}

// Add adds the counts of another part of the import.
func (i *ImportedItems) Add(more ImportedItems) {
	*i = ImportedItems{i.Created + more.Created, i.Updated + more.Updated, i.Unchanged + more.Unchanged, append(i.Refused, more.Refused...),
		append(i.Warnings, more.Warnings...)}
}
