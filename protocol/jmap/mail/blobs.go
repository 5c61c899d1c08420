package mail

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// find is an email as the user sees it in the call's account; nil where he does not.
func (s *service) find(c *jmapd.Call, id store.EmailID) (mailindex.Email, error) {
	a, err := s.open(c, c.Account)
	if err != nil {
		return nil, err
	}
	defer a.close()
	return a.Email(id), nil
}

func (s *service) shows(_ context.Context, c *jmapd.Call, id store.EmailID) (bool, error) {
	e, err := s.find(c, id)
	return e != nil, err
}

func (s *service) keywords(_ context.Context, c *jmapd.Call, id store.EmailID) ([]string, error) {
	a, err := s.open(c, c.Account)
	if err != nil {
		return nil, err
	}
	defer a.close()
	if e := a.Email(id); e != nil {
		return a.Keywords(e), nil
	}
	return nil, nil
}

type referrer = func(ctx context.Context, c *jmapd.Call, blobID string) ([]string, error)

// referrers answer Blob/lookup (RFC 9404 §4.3).
func (s *service) referrers() map[string]referrer {
	by := func(ids func(mailindex.Email) []string) referrer {
		return func(_ context.Context, c *jmapd.Call, blobID string) ([]string, error) {
			blob, ok := jmap.ParseBlobID(blobID)
			e, err := s.find(c, store.EmailID(blob.Email))
			if !ok || e == nil {
				return nil, err
			}
			return ids(e), nil
		}
	}
	return map[string]referrer{
		"Email":   by(func(e mailindex.Email) []string { return []string{e.ID().String()} }),
		"Thread":  by(func(e mailindex.Email) []string { return []string{e[0].Thread.String()} }),
		"Mailbox": by(func(e mailindex.Email) []string { return formatIDs(e.Mailboxes()) }),
	}
}
