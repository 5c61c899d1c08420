package node

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// simDisk is a node's volume and its faults.
type simDisk struct {
	volume      *clustertest.Volume
	reserveFile string // on the real disk

	mu     sync.Mutex
	faults diskFaults // guarded by mu
}

type diskFaults struct {
	usedBytes   int64         // by another program
	reserveHeld bool          // when that program filled the disk
	applyTime   time.Duration // added to each command
	logSync     time.Duration // added to each fsync of the Raft log
	trap        *diskTrap
}

const (
	simDiskBytes = 1 << 30
	// A half of the real reserve file has simReserveFileBytes, and stands for simReserveBytes.
	simReserveFileBytes = 4096
	simReserveBytes     = simMinFreeBytes / 4
)

// diskTrap calls spring just before a certain write.
type diskTrap struct {
	after  string // count only once a write has matched this pattern
	match  string // the writes that count; a pattern is a substring of "operation path"
	skip   int    // how many of them pass
	spring func()
}

func (t *diskTrap) String() string {
	text := fmt.Sprintf("write %d that matches %q", t.skip+1, t.match)
	if t.after != "" {
		text += fmt.Sprintf(" after %q", t.after)
	}
	return text
}

// reached counts a write and reports whether it is the one.
func (t *diskTrap) reached(w clustertest.Write) bool {
	name := w.Op + " " + w.Path
	if t.after != "" {
		if strings.Contains(name, t.after) {
			t.after = ""
		}
		return false
	}
	if strings.Contains(name, t.match) {
		t.skip--
	}
	return t.skip < 0
}

func (d *simDisk) set(change func(*diskFaults)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(&d.faults)
}

func (d *simDisk) freeBytes() (int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.faults.usedBytes > 0 && d.faults.reserveHeld && !d.holdsReserve() {
		return simDiskBytes - d.faults.usedBytes + simReserveBytes, nil
	}
	return simDiskBytes - d.faults.usedBytes, nil
}

func (d *simDisk) holdsReserve() bool {
	file, err := os.Stat(d.reserveFile)
	return err == nil && file.Size() > simReserveFileBytes
}

// faultsFor returns the faults that apply to a write. It includes the trap only if the write reaches it.
func (d *simDisk) faultsFor(w clustertest.Write) diskFaults {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.faults
	if f.trap != nil && f.trap.reached(w) {
		d.faults.trap = nil
	} else {
		f.trap = nil
	}
	return f
}

func (p *simProcess) beforeWrite(w clustertest.Write) error {
	if !p.alive() {
		return nil
	}
	w.Path = strings.TrimPrefix(w.Path, p.cfg.DataDir+"/")
	if f := p.on.disk.faultsFor(w); f.trap != nil {
		p.s.note(lineFault, "%s is about to %s %s", p.on, w.Op, w.Path)
		f.trap.spring()
	} else if free, _ := p.on.disk.freeBytes(); free == 0 && (w.Op == "write" || w.Op == "create") {
		return syscall.ENOSPC
	}
	// Only the log's fsync takes time. The other stores write while they hold a mutex, and the
	// fake clock stands still while any goroutine waits for a mutex.
	if w.Op == "sync" && path.Ext(w.Path) == ".wal" {
		d := p.s.plan.logSync
		p.on.disk.set(func(f *diskFaults) { d += f.logSync })
		task.Sleep(p.ctx, d)
	}
	return nil
}

// holdsDurably reports whether a body would survive a power loss on this node. It searches the
// synced bytes for the body's ID, and so does not depend on what the node believes.
func (n *simNode) holdsDurably(id store.BodyID, inline bool) bool {
	return n.holdsBytes(string(id[:]), inline)
}

func (n *simNode) holdsBytes(want string, inline bool) (found bool) {
	search := func(_ string, content []byte) { found = found || bytes.Contains(content, []byte(want)) }
	if inline { // first the log: it is truncated only after the body store has been synced
		n.disk.volume.EachDurable(n.dataDir()+"/raft/wal", search)
	}
	n.disk.volume.EachDurable(n.dataDir()+"/blobs", search)
	return found
}

// lostCopy reports whether the simulator has destroyed the node's copy of a body, and the cluster has
// not been whole since.
func (n *simNode) lostCopy(id store.BodyID) bool {
	_, lost := n.damaged.Load(string(id[:sha256.Size]))
	return lost
}

// isDamaged reports whether lostCopy holds for any body.
func (n *simNode) isDamaged() bool {
	for range n.damaged.Range {
		return true
	}
	return false
}

// bodyOffsets returns where the records begin in each durable file of a directory, with the digests
// of their bodies. These include the bodies that the nodes wrote themselves, such as bounces.
func (n *simNode) bodyOffsets(dir string) map[string]map[int]string {
	const idAt = 24 // in a record's header; see store/blob/doc.go
	files := map[string]map[int]string{}
	n.disk.volume.EachDurable(n.dataDir()+"/"+dir, func(name string, content []byte) {
		files[name] = map[int]string{}
		for at := 0; at+idAt+sha256.Size <= len(content); at++ {
			if bytes.HasPrefix(content[at:], []byte("QREC")) {
				files[name][at] = string(content[at+idAt:][:sha256.Size])
			}
		}
	})
	return files
}
