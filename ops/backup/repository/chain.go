package repository

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Delta is an object with the changes of the state since the previous backup.
type Delta struct {
	Name    string    `json:"name"`
	Taken   time.Time `json:"taken"`
	Bytes   int64     `json:"bytes"`             // before compression
	Removed int64     `json:"removed,omitempty"` // messages
	// SHA256 is the digest of the node's whole checkpoint at that time, if that was read for comparison.
	SHA256 []byte `json:"sha256,omitempty"`
}

// Chain is what a backup needs besides its base, and what the next backup needs to continue it.
// It is empty while the cluster is below store.FormatBackupDeltas.
type Chain struct {
	Deltas    []Delta    `json:"deltas,omitempty"` // oldest first
	BaseTaken time.Time  `json:"base_taken,omitzero"`
	Mark      state.Mark `json:"mark,omitzero"` // zero: the next backup is a base
	// PackLists are the objects that list the backup's packs: those of the base, and then those that
	// each delta has added.
	PackLists []string `json:"pack_lists,omitempty"`
	// LastEmail is the highest email id that had been assigned. The backup has the bodies of all
	// emails up to it, except LostEmails.
	LastEmail  store.EmailID   `json:"last_email,omitempty"`
	LostEmails []store.EmailID `json:"lost_emails,omitempty"`
}

const (
	// maxDeltas bounds the memory of merging, which takes a few MiB for each.
	maxDeltas = 30
	// maxBaseAge bounds how long mostly dead packs stay, because only a base looks for them.
	maxBaseAge = 31 * 24 * time.Hour
	// maxLostEmails bounds the record of a backup. With more, the next backup is a base.
	maxLostEmails = 10_000
)

// stateObjects returns the names of the base and the deltas.
func (s *Snapshot) stateObjects() []string {
	return append([]string{s.State}, deltaNames(s.Deltas)...)
}

func deltaNames(deltas []Delta) (names []string) {
	for _, d := range deltas {
		names = append(names, d.Name)
	}
	return names
}

// objects returns the names of all that s needs, in the order of s.Sizes.
func (s *Snapshot) objects() []string { return slices.Concat(s.Packs, s.stateObjects()) }

// hasRoomFor reports whether another delta is better than a new base.
func (s *Snapshot) hasRoomFor(next *state.Delta, now time.Time) bool {
	deltaBytes, removed := int64(0), next.Removed
	for _, d := range s.Deltas {
		deltaBytes, removed = deltaBytes+d.Bytes, removed+d.Removed
	}
	baseBytes := s.StateBytes - deltaBytes
	return len(s.Deltas) < s.repo.deltaLimit() && now.Sub(s.BaseTaken) < maxBaseAge && deltaBytes <= baseBytes/2 && removed <= s.Messages/4
}

// deltaLimit keeps a chain shorter than the series of backups that pruning keeps. One of these then
// has another base, and survives damage to this one. If only one backup is kept, no limit can do that.
func (r *Repository) deltaLimit() int {
	if r.cfg.Keep <= 1 {
		return maxDeltas
	}
	return min(maxDeltas, r.cfg.Keep-2)
}

// lacks reports whether a backup that continues s has to copy the body of an email.
func (s *Snapshot) lacks(email store.EmailID) bool {
	_, lost := slices.BinarySearch(s.LostEmails, email)
	return email > s.LastEmail || lost
}

// wantedAfter lists the bodies that the backup with a delta needs in addition to those of s.
func (s *Snapshot) wantedAfter(delta io.Reader) (*wanted, error) {
	return want(s.repo.cfg.Scratch, func(add state.EmailFunc) error {
		return state.DeltaEmails(delta, func(email store.EmailID, body store.BodyID) error {
			if !s.lacks(email) {
				return nil
			}
			return add(email, body)
		})
	})
}

// sinceComparison returns the last of deltas that come after the last comparison with the live
// state, and the time of that. A base counts as a comparison.
func (c Chain) sinceComparison(deltas []Delta) ([]Delta, time.Time) {
	for i, d := range slices.Backward(deltas) {
		if d.SHA256 != nil {
			return deltas[i+1:], d.Taken
		}
	}
	return deltas, c.BaseTaken
}

// openChain streams the checkpoint that the base and the deltas add up to.
func (s *Snapshot) openChain(ctx context.Context, open func(context.Context, string) (io.ReadCloser, error)) (io.ReadCloser, error) {
	if len(s.Deltas) == 0 {
		return open(ctx, s.State)
	}
	var parts []io.Reader
	closeAll := func() (err error) {
		for _, part := range parts {
			err = errors.Join(err, part.(io.Closer).Close())
		}
		return err
	}
	for _, name := range s.stateObjects() {
		part, err := open(ctx, name)
		if err != nil {
			return nil, errors.Join(err, closeAll())
		}
		parts = append(parts, part)
	}
	return produce(func(w io.Writer) error { return errors.Join(state.MergeDeltas(w, parts[0], parts[1:]), closeAll()) }), nil
}

// produce returns a reader of what write writes. Its Close waits until write has returned.
func produce(write func(io.Writer) error) io.ReadCloser {
	r, w := io.Pipe()
	p := producer{r, make(chan struct{})}
	go func() {
		defer close(p.done)
		w.CloseWithError(write(w))
	}()
	return p
}

type producer struct {
	*io.PipeReader
	done chan struct{}
}

func (p producer) Close() error {
	defer func() { <-p.done }()
	return p.PipeReader.Close()
}
