package state

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openTracking(t testing.TB, c Config) *Machine {
	c.Blobs = blob.NewMemory()
	m, err := Open(c)
	noError(t, err)
	m.TrackChanges(true, 0)
	return m
}

// deltaChain is a base with deltas, as a backup keeps them.
type deltaChain struct {
	base   []byte
	deltas [][]byte
	mark   Mark
	emails int64
}

func countEmails(t testing.TB, checkpoint []byte) (n int64) {
	_, err := CheckpointEmails(bytes.NewReader(checkpoint), func(store.EmailID, store.BodyID) error { n++; return nil })
	noError(t, err)
	return n
}

func newDeltaChain(t testing.TB, m *Machine) *deltaChain {
	v := m.View()
	defer v.Close()
	mark, err := v.Mark()
	noError(t, err)
	base := checkpointOf(t, m)
	return &deltaChain{base: base, mark: mark, emails: countEmails(t, base)}
}

func (c *deltaChain) extend(m *Machine) error {
	v := m.View()
	defer v.Close()
	changes, err := v.DeltaSince(c.mark)
	if err != nil {
		return err
	}
	var delta bytes.Buffer
	if err := changes.Encode(&delta, DeltaOptions{Scratch: kv.NewMemory(), Pace: func(int) error { return nil }}); err != nil {
		return err
	}
	c.deltas, c.emails = append(c.deltas, delta.Bytes()), c.emails+changes.Added-changes.Removed
	c.mark, err = v.Mark()
	return err
}

func mergeAll(base []byte, deltas ...[]byte) ([]byte, error) {
	var readers []io.Reader
	for _, d := range deltas {
		readers = append(readers, bytes.NewReader(d))
	}
	var out bytes.Buffer
	err := MergeDeltas(&out, bytes.NewReader(base), readers)
	return out.Bytes(), err
}

func (c *deltaChain) mustEqual(t *testing.T, m *Machine) {
	t.Helper()
	got, err := mergeAll(c.base, c.deltas...)
	noError(t, err)
	want := checkpointOf(t, m)
	if !bytes.Equal(got, want) {
		t.Fatalf("the base and %d deltas give %d bytes that differ from the checkpoint's %d", len(c.deltas), len(got), len(want))
	}
	if n := countEmails(t, want); n != c.emails {
		t.Fatalf("%d emails were counted, and there are %d", c.emails, n)
	}
}

func (s *story) some(n int) (entries []Entry) {
	for range n {
		entries = append(entries, s.next())
	}
	return entries
}

// Two nodes that cut their batches differently, and that lose power, take turns at extending one chain.
func TestBaseAndDeltasEqualTheCheckpoint(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newStory(t, seed)
			log := append(s.firstEntries(), s.some(300)...)
			disks := [2]*vfs.MemFS{vfs.NewCrashableMem(), vfs.NewCrashableMem()}
			var nodes [2]*Machine
			catchUp := func(i int) {
				var missed []Entry
				for _, e := range log {
					if e.Index > nodes[i].Position().Index {
						missed = append(missed, e)
					}
				}
				for _, batch := range cut(s.r, missed) {
					noError(t, nodes[i].Apply(batch))
				}
			}
			for i := range nodes {
				nodes[i] = openTracking(t, Config{Dir: "/state", FS: disks[i]})
				defer func() { noError(t, nodes[i].Close()) }()
				catchUp(i)
				noError(t, nodes[i].Persist())
			}
			chain := newDeltaChain(t, nodes[0])
			for range 12 {
				log = append(log, s.some(s.r.IntN(200))...)
				i := s.r.IntN(2)
				if catchUp(i); s.r.IntN(3) == 0 {
					disks[i] = disks[i].CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: s.r})
					noError(t, nodes[i].Close())
					var err error
					nodes[i], err = Open(Config{Dir: "/state", FS: disks[i], Blobs: blob.NewMemory()}) // goes on tracking unasked
					noError(t, err)
					catchUp(i)
				}
				noError(t, chain.extend(nodes[i]))
				chain.mustEqual(t, nodes[i])
				nodes[i].TrackChanges(true, chain.mark.Index)
			}
		})
	}
}

// Commands delete few ranges, and hardly any that overlap. This test writes to Apply's batch directly.
func TestDeltasWithOverlappingRangeDeletions(t *testing.T) {
	for seed := range uint64(30) {
		r, m := rand.New(rand.NewPCG(seed, 1)), openTracking(t, Config{})
		someKey := func() []byte { return key(tabSetting, fmt.Sprint(r.IntN(60))) }
		write := func(changes int) {
			b, tracked, err := m.newApplyBatch()
			noError(t, err)
			defer b.Close()
			for range changes {
				switch r.IntN(12) {
				case 0:
					noError(t, b.DeleteRange(someKey(), someKey()))
				case 1, 2:
					noError(t, b.Delete(someKey()))
				default:
					noError(t, b.Set(someKey(), make([]byte, r.IntN(9))))
				}
			}
			m.pos = &storepb.LogPosition{Index: m.pos.Index + 1}
			tracked.endEntry(Entry{Index: m.pos.Index})
			noError(t, errors.Join((&batch{Batch: b}).save(keyPosition, m.pos), b.Commit(false)))
		}
		write(80)
		chain := newDeltaChain(t, m)
		for range 10 {
			for range r.IntN(4) {
				write(r.IntN(15))
			}
			noError(t, chain.extend(m))
			chain.mustEqual(t, m)
		}
		noError(t, m.Close())
	}
}

func TestChangesThatWereNotAllTrackedAreRefused(t *testing.T) {
	for name, disturb := range map[string]func(*story, *Machine, *deltaChain) error{
		"tracking was off": func(s *story, m *Machine, _ *deltaChain) error {
			m.TrackChanges(false, 0)
			defer m.TrackChanges(true, 0)
			return m.Apply(s.some(1))
		},
		"an older binary ran": func(s *story, m *Machine, _ *deltaChain) error {
			b := m.db.NewBatch()
			defer b.Close()
			return errors.Join(m.Apply(s.some(1)), b.Delete(changeRecordKey(s.index)), b.Commit(false))
		},
		"a snapshot was installed": func(_ *story, m *Machine, _ *deltaChain) error {
			return m.Restore(bytes.NewReader(checkpointOf(t, m)))
		},
		"another cluster": func(_ *story, m *Machine, _ *deltaChain) error {
			return m.GoOnAlone(Survivor{ClusterID: "other", Server: &storepb.ConfiguredServer{Id: "z", Voter: true}})
		},
		"another history": func(_ *story, _ *Machine, c *deltaChain) error {
			other, s := openTracking(t, Config{}), newStory(t, 2)
			defer other.Close()
			log := append(s.firstEntries(), s.some(20)...)
			log[len(log)-1].Index = c.mark.Index
			err := other.Apply(log)
			*c = *newDeltaChain(t, other)
			return err
		},
		"the records were trimmed": func(s *story, m *Machine, _ *deltaChain) error {
			defer func() { m.TrackChanges(true, s.index) }()
			return m.Apply(s.some(1))
		},
		"the records grew too large": func(s *story, m *Machine, _ *deltaChain) error {
			m.cfg.trackedBytes, m.db.tracker.limitBytes = 1, 1
			var err error
			for range 300 { // the keys that every command writes soon outweigh the state
				err = errors.Join(err, m.Apply([]Entry{s.entry(s.command(0, &storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 1}}}))}))
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, s := openTracking(t, Config{}), newStory(t, 1)
			defer m.Close()
			noError(t, m.Apply(append(s.firstEntries(), s.some(30)...)))
			chain := newDeltaChain(t, m)
			noError(t, errors.Join(disturb(s, m, chain), m.Apply(s.some(5))))
			if err := chain.extend(m); !errors.Is(err, ErrNotTracked) {
				t.Fatalf("got %v, want ErrNotTracked", err)
			}
			chain = newDeltaChain(t, m)
			noError(t, errors.Join(m.Apply(s.some(5)), chain.extend(m)))
			chain.mustEqual(t, m)
		})
	}
}

func sampleChain(t testing.TB) *deltaChain {
	m, s := openTracking(t, Config{}), newStory(t, 1)
	defer m.Close()
	noError(t, m.Apply(s.firstEntries()))
	chain := newDeltaChain(t, m)
	for range 2 {
		noError(t, errors.Join(m.Apply(s.some(10)), chain.extend(m)))
	}
	return chain
}

func TestMergeRefusesABrokenChain(t *testing.T) {
	c := sampleChain(t)
	first, second := c.deltas[0], c.deltas[1]
	changed := bytes.Clone(second)
	changed[len(changed)-50]++
	for name, deltas := range map[string][][]byte{
		"skipped": {second}, "swapped": {second, first}, "truncated": {first[:len(first)-1], second}, "changed": {first, changed},
	} {
		got, err := mergeAll(c.base, deltas...)
		if _, readErr := eachPair(bytes.NewReader(got), func(_, _ []byte) error { return nil }); err == nil || readErr == nil {
			t.Errorf("%s: merging gave %v, and reading the result %v", name, err, readErr)
		}
	}
}

func FuzzMergeDeltas(f *testing.F) {
	c := sampleChain(f)
	f.Add(c.deltas[0])
	f.Fuzz(func(t *testing.T, delta []byte) {
		if got, err := mergeAll(c.base, delta); err == nil {
			countEmails(t, got)
		}
	})
}

// BenchmarkChangeTracking compares the cost of applying deliveries with and without tracking.
func BenchmarkChangeTracking(b *testing.B) {
	for _, on := range []bool{false, true} {
		b.Run(fmt.Sprint("tracking=", on), func(b *testing.B) {
			m, s := openTracking(b, Config{Dir: b.TempDir()}), newStory(b, 1)
			defer m.Close()
			m.TrackChanges(on, 0)
			noError(b, m.Apply(s.firstEntries()))
			for b.Loop() {
				ref := s.ref()
				ref.Epoch = 1
				s.past = nil
				noError(b, m.Apply([]Entry{s.entry(s.command(0, add(ref, s.account())))}))
			}
		})
	}
}
