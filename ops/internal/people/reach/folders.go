package reach

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// FolderShares leads from accounts to the grantees of their folders. That includes delegates, whose
// permission to send ends with their access to the INBOX.
var FolderShares = &Way{Name: "share", From: shareEdges, Sources: (*state.View).Grantors, Find: findShares, End: Editor.endShare, Parallel: true}

func shareEdges(s *Scan, a *storepb.Account) error {
	paths, err := findShares(s.View, a)
	for _, p := range paths {
		s.add(Edge{Kind: Shares, From: a.Address, To: p.To[0], PathID: p.ID})
	}
	return err
}

// findShares leaves out ACL entries that only deny rights. A share's id is "MAILBOX-ID GRANTEE".
func findShares(v *state.View, a *storepb.Account) (paths []Path, err error) {
	entries, err := v.SharesOf(idOf(a))
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.Granted == 0 {
			continue
		}
		mailbox, err := v.Mailbox(idOf(a), e.Mailbox)
		if err != nil {
			return nil, err
		}
		paths = append(paths, Path{ID: fmt.Sprintf("%d %s", e.Mailbox, e.Who), Name: mailbox.Name, To: []string{e.Who}})
	}
	return paths, nil
}

// endShare keeps the entry's denials, which protect the mailbox from later grants to a group.
func (e Editor) endShare(ctx context.Context, a *storepb.Account, p Path) error {
	number, who, _ := strings.Cut(p.ID, " ")
	mailbox, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return err
	}
	_, err = e.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_SetRights{SetRights: &storepb.SetRights{Account: a.Id, Mailbox: mailbox, Who: who}}
	})
	return err
}
