package records

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store/storepb"
)

// position is a state: all changes up to a revision or, where maxChanges has cut that one, those of its records up to an id.
type position struct {
	epoch    string
	revision uint64
	id       string
}

func (p position) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s.%x.%s", p.epoch, p.revision, p.id), ".")
}

func parsePosition(state string) (p position, err error) {
	var revision string
	p.epoch, revision, _ = strings.Cut(state, ".")
	revision, p.id, _ = strings.Cut(revision, ".")
	p.revision, err = strconv.ParseUint(revision, 16, 64)
	return p, err
}

// knows tells whether the change of a record at a revision is part of the state.
func (p position) knows(revision uint64, id string) bool {
	return revision < p.revision || revision == p.revision && (p.id == "" || id <= p.id)
}

// change is the next thing that a client has to learn of a record.
type change struct {
	position
	created, destroyed bool
}

// changesSince are in the order in which they came.
func (s *snapshot) changesSince(state string) (changes []change, err error) {
	since, err := s.origin(state)
	if err != nil || since == s.now {
		return nil, err
	}
	err = s.view.EachMemo(s.call.Account, s.Kind, nil, func(key []byte, m *storepb.Memo) bool {
		kind, id := string(key[:1]), string(key[1:])
		c := change{position{since.epoch, m.Revision, id}, !since.knows(created(m), id) && find(s.given, id) == nil, kind == keyDestroyed}
		if c.created {
			c.revision = created(m) // else a state between that and its last change would pass over it
		}
		if id != "" && !since.knows(m.Revision, id) && !(c.created && c.destroyed) {
			changes = append(changes, c)
		}
		return true
	})
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(a.revision, b.revision), cmp.Compare(a.id, b.id)) })
	return changes, err
}

// origin reads a state since which all changes are known.
func (s *snapshot) origin(state string) (position, error) {
	forgotten, err := s.view.Memo(s.call.Account, s.Kind, []byte(keyForgotten))
	if err != nil {
		return position{}, err
	}
	since, err := parsePosition(state)
	const lastID = "~"
	if err != nil || since.epoch != s.now.epoch || since.revision > s.now.revision || !since.knows(created(forgotten), lastID) {
		return since, jmap.Fail("cannotCalculateChanges", "changes since state %q are not available", state)
	}
	return since, nil
}

// Changes is RFC 8620 §5.2.
func (t *Type) Changes(ctx context.Context, c *jmapd.Call, args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	s, err := t.open(ctx, c)
	if err != nil {
		return nil, err
	}
	changes, err := s.changesSince(args.SinceState)
	if err != nil {
		return nil, err
	}
	res := &jmap.ChangesResult{AccountID: args.AccountID, OldState: args.SinceState, NewState: s.now.String()}
	if n := args.Max(); len(changes) > n {
		changes, res.NewState, res.HasMoreChanges = changes[:n], changes[n-1].String(), true
	}
	for _, c := range changes {
		switch {
		case c.created:
			res.Created = append(res.Created, c.id)
		case c.destroyed:
			res.Destroyed = append(res.Destroyed, c.id)
		default:
			res.Updated = append(res.Updated, c.id)
		}
	}
	return res, nil
}
