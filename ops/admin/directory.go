package admin

import "time"

// DirectoryRequest adds or changes an LDAP directory from which accounts come.
type DirectoryRequest struct {
	Name     string            `json:"name"`
	Settings map[string]string `json:"settings,omitempty"` // as "directory.settings" lists them; "" sets one back to its preset's value
	Password string            `json:"password,omitempty"` // of the service account; "" keeps it
	Adopt    []string          `json:"adopt,omitempty"`    // as in SyncRequest
	DryRun   bool              `json:"dry_run,omitempty"`  // only tell what the sync would do
	Force    bool              `json:"force,omitempty"`    // keep the settings even if they do not work now
}

// DirectoryName names a directory.
type DirectoryName struct {
	Name string `json:"name"`
}

// DirectorySetting describes a setting of directories.
type DirectorySetting struct {
	Name    string            `json:"name"`
	Doc     string            `json:"doc"`
	Default string            `json:"default,omitempty"`
	Presets map[string]string `json:"presets,omitempty"` // the presets that have another default
}

// Directory is an LDAP directory as it stands.
type Directory struct {
	Name     string            `json:"name"`
	Settings map[string]string `json:"settings"`          // all, as they count
	Own      map[string]string `json:"own_settings"`      // those that do not come from the preset
	Servers  []DirectoryServer `json:"servers,omitempty"` // in the answer of "directory.show" alone
	Since    time.Time         `json:"since,omitzero"`    // from when every sync has had this outcome
	SyncOutcome
}

// DirectoryServer is a server as the asked node reaches it now.
type DirectoryServer struct {
	URL   string `json:"url"`
	Error string `json:"error,omitempty" admin:"text"`
}

// DirectoryCertificatesRequest names a directory, which need not exist yet, and changes to its settings.
type DirectoryCertificatesRequest struct {
	Name     string            `json:"name"`
	New      bool              `json:"new,omitempty"`      // the settings are meant for "directory.add"
	Settings map[string]string `json:"settings,omitempty"` // as in DirectoryRequest
}

// DirectoryCertificates lists the TLS certificates that a directory's servers present.
type DirectoryCertificates struct {
	Certificates []DirectoryCertificate `json:"certificates"`
	// Keep has the fingerprints that must be pinned together with any rejected certificate: those
	// of the accepted certificates and, if a server did not answer, those that are pinned now.
	Keep   []string `json:"keep,omitempty"`
	BindDN string   `json:"bind_dn,omitempty"` // the service account, whose password a new pin requires
}

// DirectoryCertificate is the certificate of one server.
type DirectoryCertificate struct {
	URL         string    `json:"url"`
	Subject     string    `json:"subject"`
	Issuer      string    `json:"issuer"`
	Expires     time.Time `json:"expires"`
	Fingerprint string    `json:"fingerprint"`        // SHA-256
	Rejected    string    `json:"rejected,omitempty"` // why it is not trusted; "" if it is
}

// SyncRequest makes the site agree with a directory now.
type SyncRequest struct {
	Name     string   `json:"name"`
	Adopt    []string `json:"adopt,omitempty"`     // existing addresses that go to the entries which have them in the directory, or "all"
	SetAside []string `json:"set_aside,omitempty"` // mailboxes of people who are gone, to be renamed so that their addresses are free
	DryRun   bool     `json:"dry_run,omitempty"`
	Force    bool     `json:"force,omitempty"` // drop what the directory no longer lists, however much that is
}

// SyncOutcome is how a sync left things.
type SyncOutcome struct {
	Accounts     int                `json:"accounts"`
	Groups       int                `json:"groups"`
	Error        string             `json:"error,omitempty" admin:"text"` // why the directory could not be read
	Held         string             `json:"held,omitempty" admin:"text"`  // why nothing was dropped
	Cut          bool               `json:"cut,omitempty"`                // it is held because the answer was not whole, so it cannot be forced
	Problems     []DirectoryProblem `json:"problems,omitempty"`
	MoreProblems int                `json:"more_problems,omitempty"` // than are listed
}

// SyncReport is what a sync did, or would do.
type SyncReport struct {
	SyncOutcome
	Changes []DirectoryChange `json:"changes"`
}

// DirectoryChange is one thing that a sync does.
type DirectoryChange struct {
	Action  string `json:"action"`
	Address string `json:"address"`
	Detail  string `json:"detail,omitempty"`
}

// Actions of a DirectoryChange.
const (
	SyncCreate      = "create"
	SyncAdopt       = "adopt"
	SyncUpdate      = "update"
	SyncRename      = "rename"
	SyncPassword    = "password"
	SyncDisable     = "disable"
	SyncEnable      = "enable"
	SyncShared      = "shared"
	SyncGone        = "gone"
	SyncAlias       = "alias"
	SyncGroup       = "group"
	SyncRemoveAlias = "remove-alias"
	SyncRemoveGroup = "remove-group"
)

// DirectoryProblem is something in a directory that could not be taken.
type DirectoryProblem struct {
	DN      string `json:"dn,omitempty"`
	Address string `json:"address,omitempty"`
	Kind    string `json:"kind,omitempty"` // where an administrator's word settles it
	Text    string `json:"text" admin:"text"`
}

// Kinds of a DirectoryProblem.
const (
	TakenByLocal  = "local"
	TakenByFormer = "former"
)

// Why a directory keeps an account suspended.
const (
	DirectoryDisabled = "disabled"
	DirectoryGone     = "gone"
)

// DirectoryShared is the state of a shared, room or equipment mailbox whose user is disabled in the
// directory. The account receives mail, but nobody can log in to it.
const DirectoryShared = "shared"

// DirectorySuspends reports whether a directory keeps an account in this state suspended.
func DirectorySuspends(state string) bool { return state != "" && state != DirectoryShared }

// DirectoryTestRequest asks a directory about one user.
type DirectoryTestRequest struct {
	Name     string  `json:"name,omitempty"` // may be left out where the user's domain or the only directory tells it
	User     string  `json:"user"`           // an address, a login name or a full name
	Password *string `json:"password,omitempty"`
}

// DirectoryTest is what a directory says of one user, and what that means here.
type DirectoryTest struct {
	Directory  string   `json:"directory"`
	OK         bool     `json:"ok"`
	Outcome    string   `json:"outcome"`           // ok, not-found, several, filtered, no-address, blocked, disabled, suspended, refused, shared, forwarded, system
	Text       string   `json:"text" admin:"text"` // the outcome as a sentence
	DN         string   `json:"dn,omitempty"`
	Name       string   `json:"name,omitempty"`
	Address    string   `json:"address,omitempty"`
	Aliases    []string `json:"aliases,omitempty"`
	Groups     []string `json:"groups,omitempty"`
	QuotaBytes int64    `json:"quota_bytes,omitempty"`
	Problems   []string `json:"problems,omitempty" admin:"text"`
}
