package moving

import (
	"context"
	"fmt"
	"sync"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// preview is the destination of a dry run. It answers as the node would, and only reads from it.
type preview struct {
	node *node // nil: the account is taken to be empty

	mu    sync.Mutex
	added map[Key]bool // guarded by mu
}

func newPreview(n *node) *preview { return &preview{node: n, added: map[Key]bool{}} }

func (p *preview) folders(ctx context.Context, address string, folders []admin.MovedFolder) (admin.AccountFolders, error) {
	if folders == nil && p.node != nil {
		return p.node.folders(ctx, address, nil)
	}
	out := admin.AccountFolders{Address: address}
	for _, f := range folders {
		if _, ok := state.CanonicalName(f.Name); ok {
			f.Mailbox = 1 // any ID will do
		} else {
			f.Error = fmt.Sprintf("%q is not a valid folder name", f.Name)
		}
		out.Folders = append(out.Folders, f)
	}
	return out, nil
}

// forget is called before any folder is read.
func (p *preview) forget(context.Context, string) error {
	p.node = nil
	return nil
}

func (p *preview) known(ctx context.Context, account uint64, items []*Item) ([]bool, error) {
	if p.node == nil {
		return make([]bool, len(items)), ctx.Err()
	}
	return p.node.known(ctx, account, items)
}

func (p *preview) add(_ context.Context, m admin.MovedMessage, s *spool) (none admin.ImportedMessage, err error) {
	if s.size > blob.MaxRawBytes {
		return none, store.Errorf(store.ErrTooLarge, "the message is larger than %d MiB", blob.MaxRawBytes>>20)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.added[Key(m.Key)] {
		return none, store.ErrExists
	}
	p.added[Key(m.Key)] = true
	return none, nil
}
