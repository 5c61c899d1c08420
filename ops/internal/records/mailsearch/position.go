package mailsearch

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// sources are searched in this order.
var sources = []string{admin.SourceArchive, admin.SourceMailbox, admin.SourceDeleted}

// position names a message, and the place at which a search continues.
type position struct {
	source  string
	account uint64
	number  uint64 // of the archive entry, the mailbox or the deletion
	uid     uint32
	// recalled marks a copy that a recall has taken from a mailbox. These come after the deletions.
	recalled bool
	recall   uint64
}

func (p position) String() string {
	if p.source == admin.SourceArchive {
		return fmt.Sprintf("%s/%d", p.source, p.number)
	}
	if p.recalled {
		return fmt.Sprintf("%s/%d/%d/%d/%d", p.source, p.account, p.number, p.uid, p.recall)
	}
	return fmt.Sprintf("%s/%d/%d/%d", p.source, p.account, p.number, p.uid)
}

func parsePosition(ref string) (p position, err error) {
	parts := strings.SplitN(ref, "/", 5)
	var n [4]uint64
	for i, part := range parts[1:] {
		n[i], _ = strconv.ParseUint(part, 10, 64) // the comparison below finds what is no number
	}
	p = position{source: parts[0], account: n[0], number: n[1], uid: uint32(n[2])}
	if p.source == admin.SourceArchive {
		p = position{source: p.source, number: n[0]}
	} else if p.source == admin.SourceDeleted && len(parts) == 5 {
		p.recalled, p.recall = true, n[3]
	}
	if !slices.Contains(sources, p.source) || p.String() != ref {
		return p, i18n.Errorf(store.ErrInvalid, "archive.bad-ref", "%.100q is not a reference from a search, such as archive/12", ref)
	}
	return p, nil
}

// firstUID returns the UID at which a search that starts at p enters a mailbox or deletion. It
// reports false if the search has passed that already.
func (p position) firstUID(account, number uint64) (uint32, bool) {
	if account == p.account && number == p.number {
		return p.uid, true
	}
	return 0, account > p.account || account == p.account && number > p.number
}
