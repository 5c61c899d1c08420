package imapd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// boundedWait is a Store whose OpenBody stops waiting for remote bodies after slow failures. It
// belongs to a session, not to a command, because offlineimap sends one FETCH per message.
type boundedWait struct {
	Store
	budget bodywait.Budget
}

// OpenBody implements Store.
func (b *boundedWait) OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error) {
	return bodywait.Open(ctx, &b.budget, b.Store.OpenBody, id)
}

// openBody opens the body of an email. The reader is nil after an error.
func openBody(ctx context.Context, st Store, e *storepb.Email, localOnly bool) (body BodyReader, err error) {
	id, err := store.BodyIDFromBytes(e.GetBodyId())
	if err != nil {
		return nil, err
	}
	if localOnly {
		body, err = bodywait.Local(ctx, st.OpenBody, id)
	} else {
		body, err = st.OpenBody(ctx, id)
	}
	if err != nil {
		return nil, err
	}
	return body, nil
}

// isLocal reports whether the state expects the body of an email on this node.
func (s *session) isLocal(e *storepb.Email) bool {
	return s.bodySatisfies(e, func(bodies BodyLocator, id store.BodyID) bool {
		if tiered, err := bodies.IsTiered(id); tiered || err != nil {
			return false
		}
		missing, err := bodies.IsMissing(s.cfg.Self, id)
		return !missing && err == nil
	})
}

// isTemporary reports whether a message that failed with err will probably be readable later.
// OpenBody answers store.ErrUnavailable for a lost body too, so the state has to tell them apart.
func (s *session) isTemporary(e *storepb.Email, err error) bool {
	return errors.Is(err, store.ErrUnavailable) && s.bodySatisfies(e, func(bodies BodyLocator, id store.BodyID) bool {
		lost, err := bodies.IsLost(id)
		return !lost && !errors.Is(err, store.ErrNotFound)
	})
}

// bodySatisfies applies a test to the body of an email. It reports true if the View is no BodyLocator.
func (s *session) bodySatisfies(e *storepb.Email, test func(BodyLocator, store.BodyID) bool) bool {
	id, err := store.BodyIDFromBytes(e.GetBodyId())
	if err != nil {
		return false
	}
	v := s.cfg.Store.View()
	defer v.Close()
	bodies, ok := v.(BodyLocator)
	return !ok || test(bodies, id)
}

// isMbsyncDownload reports whether a FETCH has the form in which mbsync downloads a message. After
// any NO, mbsync drops the message from its state and never asks for it again, but it resumes after a
// lost connection. It sends no ID, so only its numeric tags and its arguments can identify it.
func isMbsyncDownload(cmd *imap.Command) bool {
	args := cmd.Args.(*imap.FetchArgs)
	last := len(args.Items) - 1
	return cmd.UID && strings.Trim(cmd.Tag, "0123456789") == "" && isSingleNumber(args.Set) && peeksAtWholeMessage(args.Items[last]) &&
		!slices.ContainsFunc(args.Items[:last], func(it imap.FetchItem) bool { return it.Kind != imap.FetchFlags && it.Kind != imap.FetchInternalDate })
}

func isSingleNumber(set imap.NumSet) bool {
	return len(set.Ranges) == 1 && set.Ranges[0].First == set.Ranges[0].Last && set.Ranges[0].First != 0
}

// peeksAtWholeMessage reports whether an item is BODY.PEEK[].
func peeksAtWholeMessage(it imap.FetchItem) bool {
	sec := it.Section
	return it.Kind == imap.FetchSection && sec.Peek && len(sec.Path) == 0 && sec.Spec == mime.SpecAll && !sec.HasPartial
}
