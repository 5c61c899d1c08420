package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/store/durable"
)

// An address is only a way to a server: who answers there proves by its certificate who it is. So every way that was ever heard of may be tried,
// and nothing needs a majority to find the others.

// serverAddresses are the addresses at which one server may be reached, besides that in Raft's configuration.
type serverAddresses struct {
	Said    string `json:"said,omitempty"`    // by the server itself
	Start   uint64 `json:"start,omitempty"`   // which start of the server said so: the latest counts
	Set     string `json:"set,omitempty"`     // by an administrator
	Edition uint64 `json:"edition,omitempty"` // of Set: the highest counts
	// Worked is where it answered this node last, as a number: that works without a name server.
	Worked string `json:"worked,omitempty"`
	// Held is the newest committed entry that the server is known to have had; see reverted.go.
	Held logMark `json:"held,omitzero"`
	// host is where it connected from. Its port is not known from that.
	host string
}

// update takes in what is newer, and tells whether that is another address than before. The server's own word counts whatever others said.
func (w *serverAddresses) update(told serverAddresses, itself bool) (moved bool) {
	if told.Said != "" && (itself || told.Start > w.Start) {
		moved = w.Said != "" && told.Said != w.Said
		w.Said, w.Start = told.Said, told.Start
	}
	if told.Edition > w.Edition {
		moved = moved || told.Set != w.Set
		w.Set, w.Edition = told.Set, told.Edition
	}
	w.Held = later(w.Held, told.Held)
	if moved {
		w.Worked = "" // what is new is tried first
	}
	return moved
}

const (
	addressFile = "addresses.json"
	// maxAddressBytes bounds an address, maxKnownServers of how many servers they are kept: other nodes tell them.
	maxAddressBytes = 300
	maxKnownServers = 256
	addressesBytes  = 1 << 20 // of the file
)

// addressBook is what this node knows of where the others are. Losing it costs a search, no more, so an unreadable one is begun anew.
type addressBook struct {
	disk   durable.Disk
	path   string
	log    *slog.Logger
	saving chan struct{} // holds one while somebody writes; no mutex, for the disk may hang

	mu      sync.Mutex
	servers map[ServerID]*serverAddresses // guarded by mu
	unsaved bool                          // guarded by mu
}

func openAddressBook(disk durable.Disk, dataDir string, log *slog.Logger) *addressBook {
	b := &addressBook{disk: disk, path: filepath.Join(dataDir, addressFile), log: log, saving: make(chan struct{}, 1), servers: map[ServerID]*serverAddresses{}}
	known := map[ServerID]*serverAddresses{}
	raw, err := disk.ReadFile(b.path, addressesBytes)
	if err == nil {
		err = json.Unmarshal(raw, &known)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("failed to read the saved addresses of the other nodes; discovering them again", "pkg", "cluster", "err", err)
	}
	for id, w := range known {
		if w != nil {
			b.servers[id] = w
		}
	}
	return b
}

// entry is what is known of a server, nil when there is no room for another one. The caller holds mu.
func (b *addressBook) entry(id ServerID) *serverAddresses {
	w := b.servers[id]
	if w == nil && len(b.servers) < maxKnownServers && id != "" && len(id) <= maxAddressBytes {
		w = &serverAddresses{}
		b.servers[id] = w
	}
	return w
}

// update takes in what another node, or the server itself, told of a server; true when it is at another address than it was.
func (b *addressBook) update(id ServerID, told serverAddresses, itself bool) (moved bool) {
	if len(told.Said) > maxAddressBytes || len(told.Set) > maxAddressBytes {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.entry(id)
	if w == nil {
		return false
	}
	before := *w
	moved = w.update(told, itself)
	b.unsaved = b.unsaved || *w != before
	return moved
}

// setByAdmin notes the address that an administrator gave, "" for none, and returns when that is durable.
func (b *addressBook) setByAdmin(id ServerID, address string) error {
	b.mu.Lock()
	w := b.entry(id)
	if w == nil {
		b.mu.Unlock()
		return fmt.Errorf("the limit of %d saved node addresses is reached", maxKnownServers)
	}
	w.update(serverAddresses{Set: address, Edition: w.Edition + 1}, false)
	b.unsaved = true
	b.mu.Unlock()
	return b.save()
}

// worked notes where a server answered.
func (b *addressBook) worked(id ServerID, at net.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.entry(id); w != nil && w.Worked != at.String() {
		w.Worked, b.unsaved = at.String(), true
	}
}

// cameFrom notes the machine from which a server connected.
func (b *addressBook) cameFrom(id ServerID, from net.Addr) {
	host, _, err := net.SplitHostPort(from.String())
	if err != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.entry(id); w != nil {
		w.host = host
	}
}

// named are the addresses that somebody gave a server, and first the one where it answered last. Configured are those that Raft's configuration names.
func (b *addressBook) named(id ServerID, configured ...string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var w serverAddresses
	if known := b.servers[id]; known != nil {
		w = *known
	}
	return withoutRepeats(append([]string{w.Worked, w.Set, w.Said}, configured...))
}

// ways are the addresses at which a server may be reached, the likeliest first: those of named, and then guesses.
func (b *addressBook) ways(id ServerID, configured ...string) []string {
	all := b.named(id, configured...)
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.servers[id]; w != nil && w.host != "" {
		for _, address := range all {
			// It moved, and says its old address still: it listens at the same port, at the machine from which it comes.
			if _, port, err := net.SplitHostPort(address); err == nil {
				all = append(all, net.JoinHostPort(w.host, port))
			}
		}
	}
	return withoutRepeats(all)
}

func withoutRepeats(all []string) []string {
	seen := map[string]bool{"": true}
	return slices.DeleteFunc(all, func(address string) bool {
		again := seen[address]
		seen[address] = true
		return again
	})
}

func (b *addressBook) held(id ServerID) logMark {
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.servers[id]; w != nil {
		return w.Held
	}
	return logMark{}
}

// told is what the others may hear.
func (b *addressBook) told() map[ServerID]serverAddresses {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := map[ServerID]serverAddresses{}
	for id, w := range b.servers {
		if w.Start > 0 || w.Edition > 0 || w.Held.Index > 0 {
			out[id] = serverAddresses{Said: w.Said, Start: w.Start, Set: w.Set, Edition: w.Edition, Held: w.Held}
		}
	}
	return out
}

// save makes durable what is new.
func (b *addressBook) save() error {
	b.saving <- struct{}{}
	defer func() { <-b.saving }()
	b.mu.Lock()
	raw, err := json.Marshal(b.servers)
	unsaved := b.unsaved
	b.unsaved = false
	b.mu.Unlock()
	if !unsaved || err != nil {
		return err
	}
	if err := b.disk.WriteFile(b.path, raw, 0o600); err != nil {
		b.mu.Lock()
		b.unsaved = true
		b.mu.Unlock()
		return fmt.Errorf("save the addresses of the other nodes: %w", err)
	}
	return nil
}
