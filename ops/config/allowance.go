package config

import "github.com/quorumail/quorumail/store"

// The bounds of the storage that an account may use besides its quota.
var (
	AccountMinAllowanceBytes = sizeSetting(store.SettingMinAllowanceBytes, store.DefaultMinAllowanceBytes, 1<<20, 1<<40,
		"How much outgoing mail an account may have queued or scheduled even if its quota is smaller. The limits on its uploads and deleted mail are also derived from this value.")
	AccountMaxAllowanceBytes = sizeSetting(store.SettingMaxAllowanceBytes, store.DefaultMaxAllowanceBytes, 1<<20, 1<<40,
		"Upper limit on each kind of mail outside the quota (outgoing, forwarded, awaiting local delivery, quarantined). "+
			"It applies to groups and to accounts with a larger or unlimited quota.")
)
