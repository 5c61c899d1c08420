package admin

import "time"

// MigrationRequest describes a migration from an IMAP server that the cluster itself runs (methods
// "migration.test" and "migration.start"). It names one account by Address, or many by List.
type MigrationRequest struct {
	Server      string `json:"server"`                // HOST or HOST:PORT
	Security    string `json:"security,omitempty"`    // tls, starttls or none; default: starttls for port 143, else tls
	Fingerprint string `json:"fingerprint,omitempty"` // SHA-256 of the only certificate to trust

	Address string `json:"address,omitempty"`
	User    string `json:"user,omitempty"` // the login name on the old server; default: Address
	List    []byte `json:"list,omitempty"` // a CSV file with the columns address, user and password

	// Password is that of the account or of MasterUser, or the client secret of ClientID. With a
	// list and neither of the two, the passwords come from the list.
	Password   string `json:"password,omitempty"`
	MasterUser string `json:"master_user,omitempty"`
	Tenant     string `json:"tenant,omitempty"` // in Microsoft's global cloud
	ClientID   string `json:"client_id,omitempty"`

	Exclude     []string `json:"exclude,omitempty"` // folders to leave out; * matches any text
	IgnoreQuota bool     `json:"ignore_quota,omitempty"`
}

// MigrationTest is the result of logging in to the first account of a MigrationRequest.
type MigrationTest struct {
	// Untrusted is the server's certificate if it is not trusted. No password was sent then.
	Untrusted *UntrustedCertificate `json:"untrusted,omitempty"`
	Accounts  int                   `json:"accounts"` // in the request
	Address   string                `json:"address"`  // of the account that was tried
	Folders   int                   `json:"folders"`
	Messages  int64                 `json:"messages"`
	Failure   *MigrationFailure     `json:"failure,omitempty"`
}

// UntrustedCertificate is shown to the administrator who decides whether to pin it.
type UntrustedCertificate struct {
	Subject     string    `json:"subject"`
	Issuer      string    `json:"issuer"`
	Expires     time.Time `json:"expires"`
	Fingerprint string    `json:"fingerprint"`
}

// MigrationFailure says why a test or a run of a migration ended early.
type MigrationFailure struct {
	Cause string `json:"cause"` // connection, certificate, login, quota, password-lost or other
	Error string `json:"error"` // in English, often with the old server's response
}

// The states of a Migration.
const (
	MigrationWaiting  = "waiting"
	MigrationRunning  = "running"
	MigrationStopped  = "stopped"
	MigrationFailed   = "failed"
	MigrationCopied   = "copied"   // the last run reached the end; another run fetches newer mail
	MigrationFinished = "finished" // the final sync had no failures, and the password is deleted
)

// Migration is the state of one account's migration (method "migration.list").
type Migration struct {
	ID      string `json:"id"`
	Address string `json:"address"` // empty if the account was removed
	// Request would start this migration again. It has no password.
	Request MigrationRequest `json:"request"`
	State   string           `json:"state"`
	Final   bool             `json:"final,omitempty"` // the current or last run is the final sync
	Updated time.Time        `json:"updated"`
	MigrationProgress
	Failure *MigrationFailure `json:"failure,omitempty"`
}

// MigrationProgress counts the messages of the current or last run.
type MigrationProgress struct {
	Total   int64  `json:"total"`
	Done    int64  `json:"done"`              // of Total: copied, found to be copied earlier, or skipped
	Folder  string `json:"folder,omitempty"`  // that is being copied
	Waiting string `json:"waiting,omitempty"` // why the run pauses, such as throttling

	// These are known when the run has ended.

	Imported int64 `json:"imported"`
	Failed   int64 `json:"failed"`   // messages and folders that were not copied
	Problems int   `json:"problems"` // failures, doubts and notes; see "migration.problems"
}

// MigrationID names one migration (method "migration.problems").
type MigrationID struct {
	ID string `json:"id"`
}

// MigrationProblem is a message or folder that a run skipped or has doubts about.
type MigrationProblem struct {
	Kind   string `json:"kind"` // failed, doubtful or note
	Where  string `json:"where"`
	Reason string `json:"reason"`
}

// MigrationSelection names migrations by id or by address (methods "migration.stop" and
// "migration.remove").
type MigrationSelection struct {
	Accounts []string `json:"accounts"`
}

// MigrationRunRequest runs migrations again (method "migration.run").
type MigrationRunRequest struct {
	MigrationSelection
	Final bool `json:"final,omitempty"` // delete the password if the run has no failures
}
