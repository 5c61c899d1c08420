package calendaradmin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
)

var accessNames = []string{calstore.FreeBusy: "free-busy", calstore.ReadOnly: "read", calstore.ReadWrite: "write"}

// describeShares leaves out grantees that no longer exist.
func describeShares(h *calservice.Home, c *calservice.Calendar) ([]admin.CalendarShare, error) {
	list := []admin.CalendarShare{}
	for _, s := range c.Shares {
		if who, err := h.GranteeAddress(s.Grantee); err == nil {
			list = append(list, admin.CalendarShare{Who: strings.TrimPrefix(who, "@"), Access: accessNames[s.Level]})
		} else if !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
	}
	return list, nil
}

// spelling returns a grantee as describeShares writes it. A domain may begin with "@".
func spelling(who string) string {
	if who = strings.TrimPrefix(strings.TrimSpace(who), "@"); !strings.Contains(who, "@") {
		return admin.DomainOf(who)
	}
	address, _ := canonical(who) // no grantee has an invalid address
	return address
}

func findGrantee(v *state.View, who string) (g calstore.Grantee, err error) {
	if who = spelling(who); !strings.Contains(who, "@") {
		d, err := v.Domain(who)
		if d.GetAliasOf() != "" { // accounts are in the primary domain
			who = d.AliasOf
		}
		return calstore.Grantee{Domain: who}, err
	}
	if a, err := v.AccountByAddress(who); !errors.Is(err, store.ErrNotFound) {
		return calstore.Grantee{Account: idOf(a)}, err
	}
	_, err = v.Alias(who)
	return calstore.Grantee{Group: who}, err
}

// parseShares looks up the grantees, which must be in the caller's domains.
func (s *Service) parseShares(ctx context.Context, given ...admin.CalendarShare) (shares []calstore.Share, err error) {
	err = s.read(ctx, func(v *state.View) error {
		for _, share := range given {
			level := slices.Index(accessNames, share.Access)
			if level < int(calstore.FreeBusy) {
				return i18n.Errorf(store.ErrInvalid, "calendar-admin.access", `invalid access %.40q: use "free-busy", "read" or "write"`, share.Access)
			}
			if err := admin.CallerOf(ctx).Require(strings.TrimPrefix(share.Who, "@")); err != nil {
				return err
			}
			g, err := findGrantee(v, share.Who)
			if errors.Is(err, store.ErrNotFound) {
				return i18n.Errorf(err, "calendar-admin.no-grantee", "%.320q is not an account, a group or a domain of this site", share.Who)
			} else if err != nil {
				return err
			}
			shares = withShare(shares, calstore.Share{Grantee: g, Level: calstore.Level(level)})
		}
		return nil
	})
	return shares, err
}

func withShare(shares []calstore.Share, s calstore.Share) []calstore.Share {
	return append(slices.DeleteFunc(shares, func(old calstore.Share) bool { return old.Grantee == s.Grantee }), s)
}

func (s *Service) share(ctx context.Context, r admin.CalendarShareRequest) (none admin.Empty, err error) {
	a, err := s.openAccount(ctx, r.Address)
	if err != nil {
		return none, err
	}
	added, err := s.parseShares(ctx, admin.CalendarShare{Who: r.Who, Access: r.Access})
	if err != nil {
		return none, err
	}
	return none, s.Calendars.Update(ctx, actingAs(a), func(tx *calservice.Tx) error {
		c, err := findCalendar(tx.Home, r.Calendar)
		if err != nil {
			return err
		}
		return tx.ChangeCalendar(c, func(c *calstore.Calendar) error { c.Shares = withShare(c.Shares, added[0]); return nil })
	})
}

// unshare only removes access, so a domain administrator may use it for a personal account too.
func (s *Service) unshare(ctx context.Context, r admin.CalendarShareRequest) (none admin.Empty, err error) {
	a, err := s.account(ctx, r.Address)
	if err != nil {
		return none, err
	}
	return none, s.Calendars.Update(ctx, actingAs(a), func(tx *calservice.Tx) error {
		c, err := findCalendar(tx.Home, r.Calendar)
		if err != nil {
			return err
		}
		for i, share := range c.Shares {
			who, err := tx.GranteeAddress(share.Grantee)
			if err == nil && strings.TrimPrefix(who, "@") == spelling(r.Who) {
				return tx.ChangeCalendar(c, func(c *calstore.Calendar) error { c.Shares = slices.Delete(c.Shares, i, i+1); return nil })
			} else if store.IgnoreNotFound(err) != nil {
				return err
			}
		}
		return i18n.Errorf(store.ErrNotFound, "authority.no-share", "%.300q is not shared with %.300q", c.Name, r.Who)
	})
}
