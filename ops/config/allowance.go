package config

import "github.com/quorumail/quorumail/store"

// The bounds of the storage that an account may use besides its quota.
var (
	AccountMinAllowanceBytes = sizeSetting(store.SettingMinAllowanceBytes, store.DefaultMinAllowanceBytes, 1<<20, 1<<40,
		"Outgoing mail that an account may have queued or scheduled, even if its quota is smaller. The limits on its uploads and deleted mail follow from this too.")
	AccountMaxAllowanceBytes = sizeSetting(store.SettingMaxAllowanceBytes, store.DefaultMaxAllowanceBytes, 1<<20, 1<<40,
		"Most mail of each kind (outgoing, forwarded, waiting for the mailbox, quarantined) that is kept for an account with a larger quota or none, or for a group.")
)
