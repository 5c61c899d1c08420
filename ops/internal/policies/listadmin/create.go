package listadmin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// unfinished has the digest of the request that created a list, until the list has its members and
// its archive. If a node fails before that, the same request continues instead of being refused.
var unfinished = record.Declare[string]("unfinished-list", record.OfGroup, record.Transient)

// Tables lists the tables of this package.
var Tables = record.Tables{unfinished}

// resumeWithin is how long an interrupted request can be continued.
const resumeWithin = 24 * time.Hour

func digestOf(r admin.MailingListRequest) string {
	raw, _ := json.Marshal(r) // it has only strings, numbers and booleans
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}

// isUnfinished reports whether an earlier attempt of r has created the list, but not completed it.
func isUnfinished(v *state.View, address string, r admin.MailingListRequest) (bool, error) {
	row, err := unfinished.Get(v, record.Site, address)
	if err != nil || row.Value != digestOf(r) {
		return false, err
	}
	return v.IsList(address)
}

// create makes a list of a group.
func (s *Service) create(ctx context.Context, l lists.List, r admin.MailingListRequest) error {
	l.Archive = false
	mark := unfinished.Put(record.Site, l.Address, digestOf(r)).ExpireAfter(resumeWithin)
	if _, err := record.Commit(ctx, s.Store, l.Save(), mark); err != nil {
		return err
	}
	return s.finish(ctx, l.Address, r)
}

// finish gives a new list its members and its archive. Each step can be repeated. The archive comes
// last, because undoAdd does not remove accounts.
func (s *Service) finish(ctx context.Context, address string, r admin.MailingListRequest) error {
	if len(r.Members) > 0 {
		if err := s.Directory.ChangeListMembers(ctx, address, r.Members, nil); err != nil {
			return err
		}
	}
	if r.Archive != nil && *r.Archive {
		if _, err := s.set(ctx, admin.MailingListRequest{Address: address, Archive: r.Archive}); err != nil {
			return err
		}
	}
	// The list is complete, so an error must not undo it. A mark that remains expires.
	_, _ = record.Commit(ctx, s.Store, unfinished.Delete(record.Site, address))
	return nil
}
