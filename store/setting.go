package store

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Settings of the cluster that Apply itself reads. Their names, their defaults and how their values are read are part of the replicated
// format: all nodes, of whatever version, must read them alike.
const (
	// SettingQuotaBytes: the bytes that an account without a quota of its own may hold, as ParseSize reads it. 0, the default: no limit.
	SettingQuotaBytes = "account.quota_bytes"
	// SettingQuotaMessages: the same for messages, a whole number.
	SettingQuotaMessages = "account.quota_messages"
	// SettingMaxMailboxes: the mailboxes that an account may have, a whole number. DefaultMaxMailboxes when it is not set.
	SettingMaxMailboxes = "mailbox.max_per_account"
	// SettingPlusSeparator: what sets off the detail in an address (RFC 5233). "+" when it is not set; "" for nothing.
	SettingPlusSeparator = "delivery.plus_separator"
	// SettingTraceDays: the days for which traces of messages are kept, a whole number. DefaultTraceDays when it is not set.
	SettingTraceDays = "trace.keep_days"
	// SettingUndeleteWindow: for how long what was deleted is kept, as ParseDuration reads it; 0: not at all.
	SettingUndeleteWindow = "mailbox.undelete_window"
	// SettingUndeleteExtraBytes: how much more may be kept for an account than it had in its mailboxes, as ParseSize reads it.
	SettingUndeleteExtraBytes = "mailbox.undelete_extra_bytes"
	// SettingMinAllowanceBytes and SettingMaxAllowanceBytes bound an account's storage allowance,
	// which otherwise equals its quota. ParseSize reads them.
	SettingMinAllowanceBytes = "account.min_allowance_bytes"
	SettingMaxAllowanceBytes = "account.max_allowance_bytes"
	// SettingArchive switches the archive on with "yes", "true" or "on".
	SettingArchive = "archive.enabled"
	// SettingHeldExtraBytes is SettingUndeleteExtraBytes for an account under legal hold, which cannot delete mail beyond it.
	SettingHeldExtraBytes = "legal_hold.extra_bytes"
)

// DefaultHeldExtraBytes is the default of SettingHeldExtraBytes.
const DefaultHeldExtraBytes = 30 << 30

// The defaults of SettingMinAllowanceBytes and SettingMaxAllowanceBytes.
const (
	DefaultMinAllowanceBytes = 64 << 20
	DefaultMaxAllowanceBytes = 1 << 30
)

// The defaults of SettingUndeleteWindow and SettingUndeleteExtraBytes.
const (
	DefaultUndeleteWindow     = 14 * 24 * time.Hour
	DefaultUndeleteExtraBytes = 1 << 30
)

// DefaultTraceDays is how long traces of messages are kept.
const DefaultTraceDays = 14

// DefaultMaxMailboxes is how many mailboxes an account may have.
const DefaultMaxMailboxes = 10_000

// Unlimited is an account's quota that is no limit, whatever the cluster's default is.
const Unlimited = -1

var sizeUnits = []struct {
	name  string
	bytes int64
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"KB", 1e3}, {"B", 1}}

// ParseSize reads a stored size, which is a whole number with a unit: "50MiB", "1 GB", "0". Apply uses
// it, so what it accepts must never change. What people type is read by input.Size.
func ParseSize(s string) (bytes int64, err error) {
	digits, unit := s, int64(1)
	for _, u := range sizeUnits {
		if n := len(s) - len(u.name); n >= 0 && strings.EqualFold(s[n:], u.name) {
			digits, unit = strings.TrimRight(s[:n], " "), u.bytes
			break
		}
	}
	n, err := strconv.ParseUint(digits, 10, 63)
	if err != nil || int64(n) > math.MaxInt64/unit {
		return 0, fmt.Errorf("%q is not a valid size: use a whole number with its unit, such as \"512KiB\", \"50MiB\" or \"1GiB\"", s)
	}
	return int64(n) * unit, nil
}

// FormatSize writes what ParseSize reads, in the largest unit that is exact.
func FormatSize(bytes int64) string {
	for _, u := range sizeUnits[:4] {
		if bytes != 0 && bytes%u.bytes == 0 {
			return strconv.FormatInt(bytes/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(bytes, 10) + "B"
}

// ParseDuration reads what time.ParseDuration does, and whole days: "7d".
func ParseDuration(s string) (time.Duration, error) {
	const day = 24 * time.Hour
	if days, ok := strings.CutSuffix(s, "d"); ok {
		n, err := strconv.ParseUint(days, 10, 31)
		if err == nil && n <= uint64(math.MaxInt64/day) {
			return time.Duration(n) * day, nil
		}
	}
	d, err := time.ParseDuration(s)
	if err != nil || d < 0 {
		return 0, i18n.Errorf(nil, "store.invalid-duration", "%q is not a valid duration: use a number with its unit, such as \"250ms\", \"10s\", \"5m\", \"12h\" or \"7d\"", s)
	}
	return d, nil
}
