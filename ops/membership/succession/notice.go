package succession

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store/durable"
)

const noticeFile = "superseded.json"

// Notice says that a member was recovered into a new cluster.
type Notice struct {
	Original  cluster.ServerID `json:"original"` // the member's ID in the former cluster
	Name      string           `json:"name"`     // of the recovered node
	Address   string           `json:"address"`  // of the recovered node
	Recovered time.Time        `json:"recovered"`
}

// storedNotice names its node, so that the file has no effect after that node is recovered itself.
type storedNotice struct {
	Node  cluster.ServerID `json:"node"`
	Peers []Peer           `json:"peers"` // a superseded node does not open the Raft log, which lists them
	Notice
}

// loadNotice returns nil if the node has not been superseded.
func loadNotice(dataDir string, node cluster.ServerID) (*storedNotice, error) {
	var n storedNotice
	path := filepath.Join(dataDir, noticeFile)
	switch err := durable.ReadJSON(path, &n); {
	case errors.Is(err, os.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s, which records that a recovered cluster has replaced this one: %w", path, err)
	case n.Node != node:
		return nil, nil
	}
	return &n, nil
}

// ReadNotice returns the notice in a data directory, or nil if its node is not superseded.
func ReadNotice(dataDir string, node cluster.ServerID) (*Notice, error) {
	n, err := loadNotice(dataDir, node)
	if n == nil {
		return nil, err
	}
	return &n.Notice, nil
}

func saveNotice(dataDir string, n storedNotice) error {
	return durable.WriteJSON(filepath.Join(dataDir, noticeFile), n)
}

func removeNotice(dataDir string) error {
	if err := durable.Remove(filepath.Join(dataDir, noticeFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
