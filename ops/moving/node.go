package moving

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Caller asks a running node; *admin.Client is one.
type Caller interface {
	Call(ctx context.Context, method string, req, res any) error
	Upload(ctx context.Context, method string, req any, body io.Reader, sizeBytes int64, res any) error
}

// patience is how long a node may be away, as when it starts again or the cluster has no majority.
const patience = 5 * time.Minute

// node is the cluster, through one of its nodes. A call that finds it away is made again: all of them can be.
type node struct {
	c       Caller
	waiting func(reason error) // tells why it is waited for
}

func (n *node) patiently(ctx context.Context, call func() error) error {
	until := time.Now().Add(patience)
	waits := false
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		err := call()
		if !errors.Is(err, store.ErrUnavailable) && !errors.Is(err, store.ErrUnknownOutcome) || ctx.Err() != nil || time.Now().After(until) {
			if waits {
				n.waiting(nil)
			}
			return err
		}
		n.waiting(err)
		waits = true
		if !task.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// folders finds or makes mailboxes. It asks once without folders, so that what cannot be is told at once.
func (n *node) folders(ctx context.Context, address string, folders []admin.MovedFolder) (out admin.AccountFolders, err error) {
	ask := func() error {
		return n.c.Call(ctx, "import.folders", admin.ImportFoldersRequest{Address: address, Folders: folders}, &out)
	}
	if folders == nil {
		return out, ask()
	}
	if err := n.patiently(ctx, ask); err != nil {
		return out, err
	}
	if len(out.Folders) != len(folders) {
		return out, fmt.Errorf("the node returned results for %d of %d folders", len(out.Folders), len(folders))
	}
	return out, nil
}

func (n *node) forget(ctx context.Context, address string) error {
	return n.patiently(ctx, func() error { return n.c.Call(ctx, "import.forget", admin.AccountRequest{Address: address}, nil) })
}

// known reports for each item whether the account has imported it under any of its keys.
func (n *node) known(ctx context.Context, account uint64, items []*Item) ([]bool, error) {
	var keys [][]byte
	var owners []int // for each key, the index of its item
	for i, it := range items {
		for _, k := range append([]Key{it.Key}, it.FormerKeys...) {
			keys, owners = append(keys, k[:]), append(owners, i)
		}
	}
	known := make([]bool, len(items))
	for part := range slices.Chunk(keys, admin.MaxKnownKeys) {
		var out admin.ImportKnown
		r := admin.ImportKnownRequest{Account: account, Keys: part}
		if err := n.patiently(ctx, func() error { return n.c.Call(ctx, "import.known", r, &out) }); err != nil {
			return nil, err
		}
		if len(out.Known) != len(part) {
			return nil, fmt.Errorf("the node returned results for %d of %d messages", len(out.Known), len(part))
		}
		for i, is := range out.Known {
			known[owners[i]] = known[owners[i]] || is
		}
		owners = owners[len(part):]
	}
	return known, nil
}

// add hands over a message. After an attempt whose outcome is not known the answer may be store.ErrExists: then it was that one.
func (n *node) add(ctx context.Context, m admin.MovedMessage, s *spool) (out admin.ImportedMessage, err error) {
	asked := false
	err = n.patiently(ctx, func() error {
		err := n.c.Upload(ctx, "import.message", m, s.reader(), s.size, &out)
		if asked && errors.Is(err, store.ErrExists) {
			return nil
		}
		asked = asked || errors.Is(err, store.ErrUnknownOutcome)
		return err
	})
	return out, err
}
