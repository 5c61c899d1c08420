package fetching

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// maxChangesPerDay and userRunPause keep users from guessing passwords through this site, and
	// from filling the audit log.
	maxChangesPerDay = 30
	userRunPause     = time.Minute
)

// changeCounts has a user's number of changes, by day.
var changeCounts = record.Declare[int]("fetch-changes", record.OfAccount, record.Transient).Expiring(24 * time.Hour)

// Tables lists the tables of this package.
var Tables = record.Tables{changeCounts, entries, versions, sources, statuses}

type userRequest struct {
	AccountID string `json:"accountId"`
	Language  string `json:"language"` // of the errors in the answer; default: English
	// Source has the fields of the admin API. Its address is ignored.
	Source admin.FetchRequest `json:"source"`
}

type userOverview struct {
	AccountID string              `json:"accountId"`
	MayChange bool                `json:"mayChange"`
	List      []admin.FetchSource `json:"list"`
	Refusal   string              `json:"refusal,omitempty"` // why the change was not made
}

// Module returns the methods of the webmail's settings screen. Each answers with the user's sources.
func (s *Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{
		"FetchSource/get":    s.handle(func(context.Context, jmapd.User, admin.FetchRequest) error { return nil }),
		"FetchSource/set":    s.handle(s.saveForUser),
		"FetchSource/remove": s.handle(s.removeForUser),
		"FetchSource/run": s.handle(func(ctx context.Context, u jmapd.User, r admin.FetchRequest) error {
			return s.runSoon(ctx, u.Account, r.ID, userRunPause)
		}),
	}}
}

func (s *Service) handle(do func(context.Context, jmapd.User, admin.FetchRequest) error) jmapd.Method {
	return jmapd.Handle(func(ctx context.Context, c *jmapd.Call, args *userRequest) (any, error) {
		if c.User.Session == "" { // a stolen app password must not add a way in
			return nil, jmap.Fail("forbidden", "this method requires a webmail session")
		}
		out := userOverview{AccountID: args.AccountID, MayChange: s.selfService()}
		if err := do(ctx, c.User, args.Source); errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrExists) {
			out.Refusal = i18n.FromError(err).In(args.Language)
		} else if err != nil {
			return nil, err
		}
		err := s.read(ctx, func(v *state.View) error { return out.fill(v, c.User.Account, args.Language) })
		return out, err
	})
}

func (o *userOverview) fill(v *state.View, account store.AccountID, language string) error {
	a, err := v.Account(account)
	if err != nil {
		return err
	}
	o.List, err = Sources(v, a)
	for i, src := range o.List {
		o.List[i].LastError = i18n.Recognize(src.LastError).In(language)
	}
	return err
}

func (s *Service) selfService() bool {
	return s.enabled() && config.FetchSelfService.From(s.cfg.Settings)
}

func (s *Service) saveForUser(ctx context.Context, u jmapd.User, r admin.FetchRequest) error {
	if !s.selfService() {
		return jmap.Fail("forbidden", "only an administrator can add or change external accounts")
	}
	if !s.cfg.Confirmed(u.Account, u.Session) {
		return jmap.Fail("passwordRequired", "confirm the password with Password/confirm first")
	}
	if err := s.countChange(ctx, u.Account); err != nil {
		return err
	}
	method, save := "fetch.set", s.set
	if r.ID == "" {
		method, save = "fetch.add", s.add
	}
	return s.audited(ctx, userCall(u, method, r), func() error {
		_, err := save(ctx, u.Account, r)
		return err
	})
}

// removeForUser works without self-service too: a password for another server is the user's own.
func (s *Service) removeForUser(ctx context.Context, u jmapd.User, r admin.FetchRequest) error {
	if err := s.read(ctx, func(v *state.View) error { _, err := sourceIn(v, u.Account, r.ID); return err }); err != nil {
		return store.IgnoreNotFound(err)
	}
	return s.audited(ctx, userCall(u, "fetch.remove", admin.FetchRequest{ID: r.ID}), func() error { return s.remove(ctx, u.Account, r.ID) })
}

func (s *Service) countChange(ctx context.Context, account store.AccountID) error {
	_, err := changeCounts.Update(ctx, s.cfg.Store, account, s.cfg.Now().UTC().Format(time.DateOnly), func(row *record.Row[int]) error {
		if row.Value++; row.Value > maxChangesPerDay {
			return i18n.Errorf(store.ErrInvalid, "fetch.too-many-changes", "you have changed your external accounts too often today: try again tomorrow")
		}
		return nil
	})
	return err
}

func userCall(u jmapd.User, method string, r admin.FetchRequest) admin.Call {
	details := map[string]any{}
	for name, value := range map[string]string{"id": r.ID, "host": r.Host, "user": r.User} {
		if isOneLine(value, maxUserBytes) {
			details[name] = value
		}
	}
	for name, value := range map[string]*bool{"delete_after": r.DeleteAfter, "paused": r.Paused} {
		if value != nil {
			details[name] = *value
		}
	}
	return admin.Call{Caller: admin.Caller{Name: u.Address, Via: admin.ViaSession, Account: u.Account, From: u.Remote.String()},
		Method: admin.Method{Name: method}, Subject: u.Address, Details: details}
}
