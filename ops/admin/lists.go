package admin

// ListRequest asks for a list of accounts or aliases to be previewed or imported.
type ListRequest struct {
	File     []byte `json:"file"`               // as it was saved
	Name     string `json:"name,omitempty"`     // of the file, for the audit log
	Encoding string `json:"encoding,omitempty"` // "": it is found out
	Sheet    string `json:"sheet,omitempty"`    // of a workbook; "": the first one that holds a list
	Domain   string `json:"domain,omitempty"`   // of names without one; "": the only one that there is
	// Passwords is the file of random passwords that a preview has given. An import makes none itself, so that none is lost with its answer.
	Passwords []byte `json:"passwords,omitempty"`
	Separator string `json:"separator,omitempty"` // of the preview's file of passwords: ",", ";" or "tab"
}

// ListReport says what an import would do, or did.
type ListReport struct {
	Format    string     `json:"format"`            // "csv", "xlsx", "json", "zmprov", "passwd", "aliases" or "virtual"
	Columns   []string   `json:"columns,omitempty"` // of CSV: those that count
	Ignored   []string   `json:"ignored,omitempty"` // of CSV: the headings of the others
	Applied   bool       `json:"applied"`           // false: a preview
	Created   int        `json:"created"`
	Changed   int        `json:"changed"`
	Unchanged int        `json:"unchanged"`
	Refused   int        `json:"refused"`
	Lines     []ListLine `json:"lines"`
	// Passwords, of a preview in which accounts get random ones, is CSV with these and all of the request's. Keep it, then send it with the import.
	Passwords []byte `json:"passwords,omitempty"`
	// Strengthening is how many given passwords have a quick hash, which the node replaces in the background after the import.
	Strengthening int `json:"strengthening,omitempty"`

	Sheet  string   `json:"sheet,omitempty"`  // of a workbook: the sheet that was read
	Sheets []string `json:"sheets,omitempty"` // of a workbook: all sheets
	// Notes say how the file was understood. Warnings say what was left out of it or is in doubt.
	Notes    []string `json:"notes,omitempty" admin:"text"`
	Warnings []string `json:"warnings,omitempty" admin:"text"`
	// Doubtful counts the lines with warnings. An import is complete if there are no refused lines,
	// no doubtful lines and no warnings.
	Doubtful int `json:"doubtful,omitempty"`
}

// ListLine is what becomes of one entry of a list.
type ListLine struct {
	Line     int      `json:"line"`
	Address  string   `json:"address,omitempty"` // absent where it cannot be read
	Action   string   `json:"action"`
	Name     string   `json:"name,omitempty"`
	Password string   `json:"password,omitempty"` // where a new account's comes from
	Targets  []string `json:"targets,omitempty"`
	Changes  []string `json:"changes,omitempty"`              // the columns that change
	Cause    string   `json:"cause,omitempty"`                // of a refusal: "line", "address", "domain", "duplicate", "taken", "password", "hash", "value", "target", "quota", "denied" or "skipped"
	Problem  string   `json:"problem,omitempty" admin:"text"` // the same in a sentence

	Suspended bool `json:"suspended,omitempty"` // a new account is created suspended
	// Notes say how the entry was understood. Warnings say what was left out of it or is in doubt.
	Notes    []string `json:"notes,omitempty" admin:"text"`
	Warnings []string `json:"warnings,omitempty" admin:"text"`
}

// Values of ListLine.Action.
const (
	ListCreate = "create"
	ListChange = "change"
	ListKeep   = "keep"
	ListRefuse = "refuse"
)

// Values of ListLine.Password.
const (
	PasswordGiven  = "given"
	PasswordHashed = "hashed"
	PasswordRandom = "random"
)

// ListExportRequest asks for a list of accounts or aliases.
type ListExportRequest struct {
	Domain    string `json:"domain,omitempty"`    // "": all
	Separator string `json:"separator,omitempty"` // ",", ";" or "tab"; "": a comma
}

// ListExport is a list as a file.
type ListExport struct {
	Count int    `json:"count"`
	CSV   string `json:"csv"`
}
