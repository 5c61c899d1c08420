package contacts

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store/storepb"
)

// Change is a card that was created, changed or deleted. A deleted card has only its name.
type Change struct {
	CardInfo
	Deleted bool

	revision uint64
}

// SyncResult is the answer of Sync.
type SyncResult struct {
	Changes   []Change // each name occurs once
	Token     string
	Truncated bool // there are more changes after Token
}

// position is what a client knows of a book: all changes before a revision, and those of that
// revision up to a name. A first synchronization needs no deletions up to base.
type position struct {
	revision, base uint64
	name           string // "": all of the revision
}

func (p position) knows(c Change) bool {
	return c.Deleted && c.revision <= p.base || c.revision < p.revision || c.revision == p.revision && (p.name == "" || c.Name <= p.name)
}

func (b *Book) token(p position) string {
	return fmt.Sprintf("%s-%x-%x-%x", b.prefix, p.revision, p.base, p.name)
}

func (b *Book) parseToken(token string) (p position, ok bool) {
	if token == "" {
		return position{base: b.revision}, true
	}
	parts := strings.SplitN(token, "-", 4)
	if len(parts) != 4 || parts[0] != b.prefix {
		return p, false
	}
	revision, revisionErr := strconv.ParseUint(parts[1], 16, 64)
	base, baseErr := strconv.ParseUint(parts[2], 16, 64)
	name, nameErr := hex.DecodeString(parts[3])
	return position{revision, base, string(name)}, cmp.Or(revisionErr, baseErr, nameErr) == nil && max(revision, base) <= b.revision
}

// Sync returns the changes of a book since a token (RFC 6578). An empty token asks for all cards.
// limit bounds the number of changes; 0: no limit. The error may be ErrSyncToken.
func (h *Home) Sync(b *Book, token string, limit int) (*SyncResult, error) {
	if token == b.SyncToken {
		return &SyncResult{Token: token}, nil
	}
	since, ok := b.parseToken(token)
	if !ok {
		return nil, ErrSyncToken
	}
	deleted, err := h.deletedCards(b, since)
	if err != nil {
		return nil, err
	}
	list, err := h.changedCards(b, since.revision)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(append(list, deleted...), since.knows)
	slices.SortFunc(list, func(a, b Change) int { return cmp.Or(cmp.Compare(a.revision, b.revision), cmp.Compare(a.Name, b.Name)) })
	if limit <= 0 || len(list) <= limit {
		return &SyncResult{Changes: list, Token: b.SyncToken}, nil
	}
	last := list[limit-1]
	return &SyncResult{Changes: list[:limit], Token: b.token(position{last.revision, since.base, last.Name}), Truncated: true}, nil
}

// deletedCards returns the tombstones of a book, or ErrSyncToken if some since a position may be missing.
func (h *Home) deletedCards(b *Book, since position) (list []Change, err error) {
	if b.directory != nil || since.base == b.revision {
		return nil, nil
	}
	var d deletions
	if err := h.getJSON(deletionsKey, &d); err != nil {
		return nil, err
	}
	lastForgotten := Change{CardInfo: CardInfo{Name: "\xff"}, Deleted: true, revision: d.Forgotten}
	if !h.hasSides || !since.knows(lastForgotten) {
		return nil, ErrSyncToken
	}
	prefix := deletedKey(b.id, "").key
	err = h.view.EachMemo(h.account, indexKind, []byte(prefix), func(key []byte, m *storepb.Memo) bool {
		list = append(list, Change{CardInfo: CardInfo{Name: string(key[len(prefix):])}, Deleted: true, revision: m.Revision})
		return true
	})
	return list, err
}
