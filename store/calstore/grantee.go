package calstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Grant is an entry in the site's list of shares. It may be stale: the calendar itself decides.
type Grant struct {
	Grantee  Grantee
	Calendar Ref
}

func (g Grant) key() memoID {
	return memoID{record.Site, shareKind, g.Grantee.prefix() + g.Calendar.String()}
}

// Grants returns the site's list of shares.
func (tx *Tx) Grants() (list []Grant, err error) {
	err = tx.each(memoID{record.Site, shareKind, ""}, func(key string, _ *storepb.Memo) (bool, error) {
		parts := strings.SplitN(key, "\x00", 4)
		if len(parts) < 4 {
			return false, fmt.Errorf("read the calendar share %q: it is cut short", key)
		}
		number, id, _ := strings.Cut(parts[3], "/")
		account, accountErr := strconv.ParseUint(parts[0], 10, 64)
		owner, err := strconv.ParseUint(number, 10, 64)
		list = append(list, Grant{Grantee{store.AccountID(account), parts[1], parts[2]}, Ref{store.AccountID(owner), id}})
		return true, errors.Join(accountErr, err)
	})
	return list, err
}

// Revoke ends shares, each in a command of its own. The calendars of a removed account cannot be
// changed, so their shares only leave the site's list, and RevokeUnlisted ends them after an undelete.
func Revoke(ctx context.Context, s record.Store, grants ...Grant) error {
	for _, g := range grants {
		if err := record.Retry(ctx, func() error { return revoke(ctx, s, g) }); err != nil {
			return err
		}
	}
	return nil
}

func revoke(ctx context.Context, s record.Store, g Grant) error {
	v, err := record.Latest(ctx, s)
	if err != nil {
		return err
	}
	defer v.Close()
	tx, err := Begin(v)
	if err != nil {
		return err
	}
	var c *Calendar
	if _, err = v.Account(g.Calendar.Owner); err == nil {
		c, err = tx.Calendar(g.Calendar)
	}
	if err = store.IgnoreNotFound(err); c != nil {
		c.Shares = slices.DeleteFunc(c.Shares, func(s Share) bool { return s.Grantee == g.Grantee })
		err = tx.SaveCalendar(c)
	}
	if err := errors.Join(err, tx.remove(g.key())); err != nil {
		return err
	}
	_, err = tx.Commit(ctx, s)
	return err
}

// RevokeAll ends every share with a grantee that this node's copy of the state shows. It comes before
// the creation of a group or domain, which must not inherit the shares of an earlier one.
func RevokeAll(ctx context.Context, s record.Store, g Grantee) error {
	v := s.View()
	refs, err := (&Tx{view: v}).SharedWith(g)
	v.Close()
	for _, ref := range refs {
		if err == nil {
			err = Revoke(ctx, s, Grant{g, ref})
		}
	}
	return err
}

// RevokeUnlisted ends the shares of an account's calendars that were revoked while it was removed.
func RevokeUnlisted(ctx context.Context, s record.Store, a store.AccountID) error {
	v, err := record.Latest(ctx, s)
	if err != nil {
		return err
	}
	grants, err := unlisted(v, a)
	if v.Close(); err != nil {
		return err
	}
	return Revoke(ctx, s, grants...)
}

func unlisted(v *state.View, a store.AccountID) (grants []Grant, err error) {
	tx := &Tx{view: v}
	calendars, err := tx.Calendars(a)
	for _, c := range calendars {
		for _, s := range c.Shares {
			g := Grant{s.Grantee, c.Ref}
			if m, err := tx.stored(g.key()); err != nil {
				return nil, err
			} else if m == nil {
				grants = append(grants, g)
			}
		}
	}
	return grants, err
}
