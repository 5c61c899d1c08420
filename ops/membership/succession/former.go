package succession

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	formerFile = "former.json"
	// maxFormer bounds the earlier recoveries that a node remembers.
	maxFormer = 4
)

// Former is the identity that a node had before a recovery. It contains a private key.
type Former struct {
	ID        cluster.ServerID `json:"id"`
	Cert      []byte           `json:"cert"`
	Key       []byte           `json:"key"`
	CA        []byte           `json:"ca"`
	Members   []Peer           `json:"members"` // the others
	Recovered time.Time        `json:"recovered"`
	Confirmed bool             `json:"confirmed,omitempty"` // see Successor.Confirm
}

// NewFormer reads the identity of the stopped node id, which is about to be recovered without the
// other members.
func NewFormer(dataDir string, id cluster.ServerID, others []cluster.Server) (*Former, error) {
	creds, err := identity.LoadCredentials(dataDir)
	if err != nil {
		return nil, err
	}
	f := &Former{ID: id, Cert: creds.Cert, Key: creds.Key, CA: creds.CA, Recovered: time.Now().UTC().Truncate(time.Second)}
	for _, s := range others {
		f.Members = append(f.Members, Peer{ID: s.ID, Addresses: cluster.StoppedAddresses(dataDir, s)})
	}
	return f, nil
}

// Save adds f to the former identities in a data directory. It can be repeated. It does nothing if f
// is nil or had no other members.
func (f *Former) Save(dataDir string) error {
	if f == nil || len(f.Members) == 0 {
		return nil
	}
	all, _ := loadFormer(dataDir) // a damaged file must not block a recovery
	all = append(slices.DeleteFunc(all, func(o Former) bool { return o.ID == f.ID }), *f)
	return saveFormer(dataDir, all[max(0, len(all)-maxFormer):])
}

func loadFormer(dataDir string) (all []Former, err error) {
	if err := durable.ReadJSON(filepath.Join(dataDir, formerFile), &all); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", formerFile, err)
	}
	return all, nil
}

func saveFormer(dataDir string, all []Former) error {
	return durable.WriteJSON(filepath.Join(dataDir, formerFile), all)
}
