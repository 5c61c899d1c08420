package ldapsource

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// Active Directory ("OldPasswordAllowedPeriod") and Samba ("old password allowed period") accept a
// bind with the previous password for 60 minutes after a change, by default. The bind does not say
// which password matched, so only a stored hash can tell them apart.
const (
	// refusePreviousFor is that period plus time for replication. It has to end, because the
	// password may have been set to the same value.
	refusePreviousFor = 65 * time.Minute
	// refuseReplacedFor applies once a different password was accepted. It covers domain
	// controllers that are configured with a longer period.
	refuseReplacedFor = 24 * time.Hour

	keepHistory = 365 * 24 * time.Hour
)

var errPreviousPassword = directory.Denial(i18n.Stored("ldap.previous-password",
	"the password was changed in the directory, and this is the previous password"))

// history has the Argon2 hashes of an account's last two passwords. Unlike the cached password, it
// outlasts a lockout, an expired password and a new placeholder, which often precede a reset.
type history struct {
	Version  string    `json:"version"`            // pwdLastSet
	Current  string    `json:"current,omitempty"`  // the password last accepted under Version
	Previous string    `json:"previous,omitempty"` // the password last accepted before Version
	Noticed  time.Time `json:"noticed,omitzero"`   // when Version was first seen

	// Displaced was Current until a different password was accepted under the same Version. A
	// lagging domain controller accepts a new password, by asking the PDC, before it shows the change.
	Displaced   string    `json:"displaced,omitempty"`
	DisplacedAt time.Time `json:"displaced_at,omitzero"`

	account  uint64
	revision uint64 // of its memo
}

// needsHistory reports whether the directory may accept previous passwords, and hashes may be
// stored. The attributes of OpenLDAP, 389 DS and FreeIPA identify servers that never do.
func (o options) needsHistory() bool {
	return o.remember > 0 && slices.ContainsFunc(o.ldap.Schema.PasswordChanged, func(attribute string) bool {
		return !slices.Contains([]string{"pwdchangedtime", "pwdupdatetime", "krblastpwdchange"}, strings.ToLower(attribute))
	})
}

// historyAt returns an account's history, after it has stored that the password is now of the
// given version. The cached password stands in for a history that is missing or cannot be read.
func (s *Service) historyAt(ctx context.Context, account uint64, version string) (h history, err error) {
	err = storerecord.Retry(ctx, func() (err error) { // a conflict means that another node noticed the change first
		if h, err = s.loadHistory(account); err != nil || !(ldapclient.Person{PasswordChanged: version}).PasswordChangedSince(h.Version) {
			return err
		}
		if h = h.changedTo(version, s.cfg.Now()); h.Previous == "" {
			return nil
		}
		return s.saveHistory(ctx, &h)
	})
	return h, err
}

// changedTo returns the history after a password change.
func (h history) changedTo(version string, now time.Time) history {
	previous := cmp.Or(h.Current, h.Previous)
	if h.displacedLately(now) {
		previous = h.Displaced
	}
	return history{Version: version, Previous: previous, Noticed: now, account: h.account, revision: h.revision}
}

// displacedLately reports whether a password change may still be on its way to the server that answers.
func (h history) displacedLately(now time.Time) bool {
	return h.Displaced != "" && now.Sub(h.DisplacedAt).Abs() < maxLag
}

func (s *Service) loadHistory(account uint64) (history, error) {
	// The placeholder is read before the memo: whoever replaces it has written the memo before.
	own, err := s.placeholder(account)
	if err != nil {
		return history{}, err
	}
	cached := s.recall(account, own, keepHistory)
	row, err := histories.Local(s.cfg.Store, store.AccountID(account), "")
	h := history{account: account, revision: row.Revision}
	if err != nil {
		return h, err
	}
	raw, err := s.cfg.Sealer.Open(h.sealName(), []byte(row.Value))
	if row.Exists() && errors.Is(err, seal.ErrNoKey) {
		return h, err
	}
	if err != nil || json.Unmarshal(raw, &h) != nil {
		h.Version, h.Current = own.GetLabel(), cached.Hash
	}
	return h, nil
}

func (h history) sealName() string { return fmt.Sprint(histories.Kind, "/", h.account) }

func (s *Service) saveHistory(ctx context.Context, h *history) error {
	raw, err := json.Marshal(h)
	if err != nil {
		return err
	}
	sealed, err := s.cfg.Sealer.Seal(h.sealName(), raw)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	h.revision, err = storerecord.Commit(ctx, s.cfg.Store, histories.Put(store.AccountID(h.account), "", string(sealed)).IfRevision(h.revision))
	return err
}

// refusesPrevious reports whether the previous password is still refused.
func (h history) refusesPrevious(now time.Time) bool {
	period := refusePreviousFor
	if h.Current != "" {
		period = refuseReplacedFor
	}
	return h.Previous != "" && now.Sub(h.Noticed).Abs() < period
}

// refusePrevious checks a password that the directory has accepted. It returns errPreviousPassword
// for the previous password, and records any other as the current one.
func (l *login) refusePrevious(ctx context.Context, p ldapclient.Person) error {
	if !l.src.needsHistory() || p.PasswordChanged == "" {
		return nil
	}
	h, err := l.historyAt(ctx, l.account.Id, p.PasswordChanged)
	if err != nil || h.revision != 0 && l.isLast && h.Current == l.last.Hash {
		return err
	}
	if !h.refusesPrevious(l.cfg.Now()) {
		h.Previous = ""
	} else if previous, err := l.hasher.Verify(ctx, h.Previous, l.password); err != nil {
		return err
	} else if previous {
		return l.denyPrevious(ctx, p)
	}
	if h.displacedLately(l.cfg.Now()) {
		// A device with the old password must not make the new one count as the previous one.
		if displaced, err := l.hasher.Verify(ctx, h.Displaced, l.password); err != nil || displaced {
			return err
		}
	}
	if err := l.makeHash(ctx); err != nil {
		return err
	}
	if h.Current != l.hash {
		h.Displaced, h.DisplacedAt, h.Current = h.Current, l.cfg.Now(), l.hash
	}
	if err := l.saveHistory(ctx, &h); err != nil && !errors.Is(err, store.ErrConflict) {
		l.log.Warn("failed to store the hash of an LDAP password for the next password change", "account", l.account.Address, "err", err)
	}
	return nil
}

// denyPrevious ends the previous password's sessions and cached hash, unless a sync has done so.
func (l *login) denyPrevious(ctx context.Context, p ldapclient.Person) error {
	if l.isLast || p.PasswordChangedSince(l.placeholder.GetLabel()) {
		if err := l.endFormerPassword(ctx, p); err != nil {
			l.log.Warn("failed to end the sessions of a previous LDAP password", "account", l.account.Address, "err", err)
		}
	}
	return errPreviousPassword
}

// notePasswordChanges updates the history of the accounts whose placeholder a sync is about to
// replace. After that, their cached password can no longer be read.
func (s *Service) notePasswordChanges(ctx context.Context, src *source, commands []*storepb.Command) error {
	for _, c := range commands {
		if put := c.GetPutCredential(); put != nil && src.needsHistory() {
			if _, err := s.historyAt(ctx, put.Account, put.Credential.Label); err != nil {
				return err
			}
		}
	}
	return nil
}
