package ldapsource

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// remembered is the last password that the directory confirmed for an account.
type remembered struct {
	Hash      string    `json:"hash"`
	Confirmed time.Time `json:"confirmed"`
}

func (r remembered) lasts(until time.Time, keep time.Duration) bool {
	return max(until.Sub(r.Confirmed), 0) < keep
}

// stale tells whether a new confirmation is worth a command in the log.
func (r remembered) stale(now time.Time, keep time.Duration) bool {
	return now.Sub(r.Confirmed) > keep/20
}

// rememberedSealName binds the hash to the placeholder, so that the one command which replaces that ends the hash, too.
func rememberedSealName(account uint64, placeholder *storepb.Credential) string {
	return fmt.Sprintf("ldap-password/%d/%s", account, placeholder.GetArgon2())
}

// recall is zero if nothing is remembered, or it is too old, or it cannot be read.
func (s *Service) recall(account uint64, placeholder *storepb.Credential, keep time.Duration) (r remembered) {
	row, err := cachedPasswords.Local(s.cfg.Store, store.AccountID(account), "")
	if err != nil || !row.Exists() {
		return r
	}
	raw, err := s.cfg.Sealer.Open(rememberedSealName(account, placeholder), []byte(row.Value))
	if err != nil || json.Unmarshal(raw, &r) != nil || !r.lasts(s.cfg.Now(), keep) {
		return remembered{}
	}
	return r
}

func (l *login) rememberPassword(ctx context.Context) error {
	if err := l.makeHash(ctx); err != nil || l.hash == "" {
		return err
	}
	raw, err := json.Marshal(remembered{Hash: l.hash, Confirmed: l.cfg.Now()})
	if err != nil {
		return err
	}
	sealed, err := l.cfg.Sealer.Seal(rememberedSealName(l.account.Id, l.placeholder), raw)
	if err != nil {
		return err
	}
	l.matching.Remember(l.account.Id, 0, l.password, l.hash)
	cached := cachedPasswords.Put(store.AccountID(l.account.Id), "", string(sealed))
	return l.commit(ctx, cached.ExpireAfter(max(l.src.remember, time.Millisecond)))
}
