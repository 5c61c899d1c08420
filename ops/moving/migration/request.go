package migration

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxPerRequest keeps the changes of one request within one command.
	maxPerRequest = 1000
	maxJobs       = 5000
	// maxJobTextBytes bounds the names, the password and the patterns of one job together.
	maxJobTextBytes = 2000
)

// planned is a job that is not stored yet.
type planned struct {
	job
	address, password string
}

// plan checks a request and returns its jobs, at least one.
func plan(v *state.View, r admin.MigrationRequest) ([]planned, error) {
	server, err := parseServer(r)
	if err != nil {
		return nil, err
	}
	rows, err := rowsOf(r)
	if err != nil {
		return nil, err
	}
	var all []planned
	seen := map[store.AccountID]bool{}
	for _, row := range rows {
		p, err := planAccount(v, r, server, row)
		if err == nil && seen[p.Account] {
			err = i18n.Errorf(store.ErrInvalid, "migration.listed-twice", "%s is listed twice; an account has one migration at a time", p.address)
		}
		if err != nil && row.Line > 0 {
			err = i18n.Errorf(nil, "migration.line", "line %d of the list: %w", row.Line, err)
		}
		if err != nil {
			return nil, err
		}
		seen[p.Account], all = true, append(all, p)
	}
	return all, nil
}

func rowsOf(r admin.MigrationRequest) ([]moving.Mover, error) {
	if len(r.List) == 0 {
		return []moving.Mover{{Address: strings.TrimSpace(r.Address), User: strings.TrimSpace(r.User), Password: r.Password}}, nil
	}
	if r.Address != "" || r.User != "" {
		return nil, store.Errorf(store.ErrInvalid, "give either an address or a list")
	}
	rows, err := moving.ReadMovers(r.List)
	if err != nil {
		return nil, i18n.Errorf(store.ErrInvalid, "migration.bad-list", "cannot read the list: %w", err)
	}
	if len(rows) > maxPerRequest {
		return nil, i18n.Errorf(store.ErrInvalid, "migration.long-list", "the list has more than %d accounts: split it", maxPerRequest)
	}
	return rows, nil
}

func planAccount(v *state.View, r admin.MigrationRequest, s server, row moving.Mover) (planned, error) {
	account, err := accountAt(v, row.Address)
	if err != nil {
		return planned{}, err
	}
	p := planned{address: account.Address, password: cmp.Or(row.Password, r.Password),
		job: job{Account: store.AccountID(account.Id), Server: s, User: cmp.Or(row.User, row.Address), Exclude: r.Exclude, IgnoreQuota: r.IgnoreQuota}}
	if s.sharesPassword() {
		p.password = r.Password
	}
	if p.password == "" {
		return p, i18n.Errorf(store.ErrInvalid, "migration.no-password", "the password for %s on the old server is missing", p.address)
	}
	if len(fmt.Sprint(s, p.User, p.password, p.Exclude)) > maxJobTextBytes {
		return p, i18n.Errorf(store.ErrInvalid, "migration.too-long", "the names, the password and the excluded folders are longer than %d bytes together", maxJobTextBytes)
	}
	return p, nil
}

func accountAt(v *state.View, address string) (*storepb.Account, error) {
	parsed, err := smtp.ParseAddress(address)
	if err == nil {
		account, err := v.AccountByAddress(parsed.Canonical())
		if !errors.Is(err, store.ErrNotFound) {
			return account, err
		}
	}
	return nil, i18n.Errorf(store.ErrNotFound, "migration.no-account", "there is no account %.300q: create it first", address)
}
