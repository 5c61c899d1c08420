package replica

import (
	"fmt"
	"math"
	"sync"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

const (
	// spoolStep is how much of a body comes in between two looks at the disk. The first of it stays in memory.
	spoolStep = 256 << 10
	// maxSpoolBytes is the default limit of what comes in at once, where the disk has room for it.
	maxSpoolBytes = 4 << 30
)

// spools bounds the files in which bodies wait before they are stored or read.
type spools struct {
	mu    sync.Mutex
	bytes int64 // guarded by mu
}

// SpoolMemory returns the memory that this node's spools share before they use files.
func (r *Replica) SpoolMemory() *spool.Budget { return &r.spoolMemory }

// reserve takes more room for a body that has mine already. A single one always finds room.
func (s *spools) reserve(mine, more, limit int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes > mine && s.bytes+more > limit {
		return store.Errorf(store.ErrUnavailable, "the node is overloaded: %d bytes of messages are being received", s.bytes)
	}
	s.bytes += more
	return nil
}

func (s *spools) release(size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes -= size
}

// Room is what a body that streams in may take of the disk before it is stored. Whoever sends it may be anybody: no login is needed to fill a
// spool. It is for one goroutine.
type Room struct {
	r        *Replica
	size     int64 // of the body, so far
	reserved int64 // in Replica.spooled
}

// NewRoom begins a spool beside those of bodies. It ends with Release.
func (r *Replica) NewRoom() *Room { return &Room{r: r} }

// Take finds room for n more bytes. The first 256 KiB are supposed to stay in memory. Errors: store.ErrNoSpace, store.ErrUnavailable, as those of
// Upload.Write.
func (m *Room) Take(n int64) error {
	over := min(m.size+n, blob.MaxRawBytes) - spoolStep - m.reserved
	if over <= 0 {
		m.size += n
		return nil
	}
	more := (over + spoolStep - 1) / spoolStep * spoolStep
	limit, err := m.r.spoolLimit()
	if err != nil {
		return err
	}
	if err := m.r.spooled.reserve(m.reserved, more, limit); err != nil {
		return err
	}
	m.size, m.reserved = m.size+n, m.reserved+more
	return nil
}

// Release gives the room back.
func (m *Room) Release() {
	m.r.spooled.release(m.reserved)
	m.size, m.reserved = 0, 0
}

// spoolLimit is how much may come in at once. Its error is that of freeSpace.
func (r *Replica) spoolLimit() (int64, error) {
	if _, err := r.freeSpace(); err != nil {
		return 0, err
	}
	if r.cfg.Limits.SpoolBytes > 0 {
		return r.cfg.Limits.SpoolBytes, nil
	}
	return r.spoolShare(), nil
}

// spoolShare is the part of the body disk that one kind of spool may take.
func (r *Replica) spoolShare() int64 {
	free, err := r.bodyFreeBytes()
	if err != nil {
		return maxSpoolBytes // the readiness loop logs it; not a reason to refuse mail
	}
	return min(free/10, maxSpoolBytes)
}

// freeSpace asks for the room on the disk now. The error is store.ErrNoSpace where it is too full for new mail.
func (r *Replica) freeSpace() (int64, error) {
	if r.cfg.FreeBytes == nil {
		return math.MaxInt64, nil
	}
	free, err := r.cfg.FreeBytes()
	if err != nil {
		return math.MaxInt64, nil // the readiness loop logs it; not a reason to refuse mail
	}
	if free < r.cfg.MinFreeBytes {
		threshold, _ := r.DiskThreshold()
		return 0, noSpaceForMail(free, threshold)
	}
	return free, nil
}

// admit finds room on this node's disk for a body of another node, until release. A body that is refused is noted as missing here, and fetched when there is
// room. The error is blob.ErrNoSpace.
func (r *Replica) admit(size int64) (release func(), err error) {
	coming := r.arriving.Add(size)
	release = func() { r.arriving.Add(-size) }
	if err := r.roomFor(coming); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// roomFor tells whether the disk bears so many bytes of other nodes' bodies. Half of MinFreeBytes is not for them: without room for its log and its state this
// node cannot go on.
func (r *Replica) roomFor(coming int64) error {
	free, err := r.bodyFreeBytes()
	if err != nil || free-r.cfg.MinFreeBytes/2 >= coming { // the readiness loop logs an error; not a reason to refuse mail
		return nil
	}
	return fmt.Errorf("%d MiB free, and %d MiB of messages are being received: %w", free>>20, coming>>20, blob.ErrNoSpace)
}

// spoolRepair finds room for a body that is fetched to stay: in its file, and then in the store.
func (r *Replica) spoolRepair(size int64) (release func(), err error) { return r.admit(2 * size) }

// spoolFetched finds room for the file of a body that is fetched to be read, as long as somebody reads it. Few readers of large bodies could fill the disk of
// a node that lacks them.
func (r *Replica) spoolFetched(size int64) (release func(), err error) {
	if err := r.fetched.reserve(0, size, r.spoolShare()); err != nil {
		return nil, err
	}
	return func() { r.fetched.release(size) }, nil
}
