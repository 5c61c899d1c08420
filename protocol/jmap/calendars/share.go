package calendars

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store/calstore"
)

const announceTimeout = 30 * time.Second

// grant is new access to a calendar, as Config.Announce takes it.
type grant struct{ calendarName, grantee string }

// guard comes before every grant. Taking access away needs no guard.
func (s *service) guard(ctx context.Context, c *jmapd.Call, g grant) error {
	if err := s.MayShare(ctx, c); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	if err := s.Announce(ctx, c.User.Account, g.calendarName, g.grantee); err != nil {
		return fmt.Errorf("notify the owner of a shared calendar: %w", err)
	}
	return nil
}

// noteGrants finds the shares of a calendar that give more access than before.
func (b *batch) noteGrants(x *session, before []calstore.Share, c *calservice.Calendar) error {
	for _, s := range c.Shares {
		if slices.ContainsFunc(before, func(old calstore.Share) bool { return old.Grantee == s.Grantee && old.Level >= s.Level }) {
			continue
		}
		address, err := x.home.GranteeAddress(s.Grantee)
		if err != nil {
			return err
		}
		b.granted = append(b.granted, grant{c.Name, address})
	}
	return nil
}

// announce guards the grants of a transaction, which is then repeated. So only valid shares are announced.
func (b *batch) announce(ctx context.Context) error {
	for _, g := range b.granted {
		if !b.announced[g] {
			if err := b.guard(ctx, b.call, g); err != nil {
				return err
			}
			b.announced[g] = true
		}
	}
	return nil
}

// linked returns the ids of the user's calendars that have a secret link.
func (x *session) linked() (ids []string, err error) {
	links, err := x.home.Links()
	for _, link := range links {
		ids = append(ids, link.Value.Calendar)
	}
	return ids, err
}

type linkArgs struct {
	AccountID  string  `json:"accountId"`
	CalendarID *string `json:"calendarId"` // null: the link that looks up free and busy times
}

// target returns the calendar of a link, which is empty for the link to free and busy times.
func (a *linkArgs) target(x *session) (*calservice.Calendar, error) {
	if a.CalendarID == nil {
		return &calservice.Calendar{}, nil
	}
	c, err := x.calendar(*a.CalendarID)
	if err == nil && c.Level < calstore.Owner {
		err = jmap.Fail("forbidden", "only the owner of a calendar may manage its link")
	}
	return c, err
}

type createLinkArgs struct {
	linkArgs
	Level string `json:"level"`
}

func (s *service) createLink(ctx context.Context, c *jmapd.Call, args *createLinkArgs) (jmap.Object, error) {
	level := map[string]calstore.Level{"read": calstore.ReadOnly, "freeBusy": calstore.FreeBusy}[args.Level]
	if level == calstore.NoAccess || args.CalendarID == nil && level != calstore.FreeBusy {
		return nil, jmap.InvalidArguments(`level must be "freeBusy", or "read" for the link to a calendar`)
	}
	x, err := s.open(c)
	if err != nil {
		return nil, err
	}
	target, err := args.target(x)
	if err != nil {
		return nil, asMethodError(err)
	}
	if err := s.guard(ctx, c, grant{calendarName: target.Name}); err != nil {
		return nil, err
	}
	var token string
	err = s.update(ctx, c, func(x *session) (err error) {
		token, err = x.tx.CreateLink(target.ID, level)
		return err
	})
	path := "/dav/feed/" + token + ".ics"
	if args.CalendarID == nil {
		path = "/dav/freebusy/" + token + "/%NAME%@%SERVER%.ifb" // Outlook fills in the address
	}
	return jmap.Object{"accountId": args.AccountID, "path": path}, asMethodError(err)
}

func (s *service) destroyLink(ctx context.Context, c *jmapd.Call, args *linkArgs) (jmap.Object, error) {
	err := s.update(ctx, c, func(x *session) error {
		target, err := args.target(x)
		if err != nil {
			return err
		}
		return x.tx.RemoveLink(target.ID)
	})
	return jmap.Object{"accountId": args.AccountID}, asMethodError(err)
}
