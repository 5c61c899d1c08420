package state

import (
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/metrics"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestRowsKeepEveryFieldOfAnEntry(t *testing.T) {
	e := &storepb.Entry{}
	setEachField(e.ProtoReflect(), func(f protoreflect.FieldDescriptor) {
		var b entryBlock
		if b.set(0, e); !proto.Equal(&b.all()[0], e) {
			t.Errorf("%s is lost", f.Name())
		}
	})
}

// Listings share blocks and arrays: each must go on showing what it showed, whatever became of the later ones.
func TestListingsStayAsTheyWere(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	l, now, last := &listing{}, map[uint32]*storepb.Entry{}, uint32(0)
	shown := map[*listing]map[uint32]*storepb.Entry{}
	for modseq := range uint64(300) {
		changes := map[uint32]*storepb.Entry{}
		for range r.IntN(8) {
			e := &storepb.Entry{Modseq: modseq, Email: r.Uint64(), Keywords: []string{"a"}[:r.IntN(8)/7]}
			switch kind := r.IntN(10); {
			case kind > 2 || len(l.uids) == 0:
				last++
				changes[last] = e
			case kind == 0:
				changes[l.uids[r.IntN(len(l.uids))]] = nil
			default:
				changes[l.uids[r.IntN(len(l.uids))]] = e
			}
		}
		maps.Copy(now, changes)
		maps.DeleteFunc(now, func(_ uint32, e *storepb.Entry) bool { return e == nil })
		var sorted []listingChange
		for _, uid := range slices.Sorted(maps.Keys(changes)) {
			sorted = append(sorted, listingChange{uid, changes[uid]})
		}
		l = l.with(modseq, sorted)
		shown[l] = maps.Clone(now)
		l.walk(1, func(store.UID, *storepb.Entry) bool { return true }) // what it decodes must not reach the next
	}
	for l, want := range shown {
		var uids []uint32
		size := int64(0)
		l.walk(1, func(uid store.UID, e *storepb.Entry) bool {
			if !proto.Equal(e, want[uint32(uid)]) {
				t.Fatalf("at %d, message %d is %v, want %v", l.modseq, uid, e, want[uint32(uid)])
			}
			uids, size = append(uids, uint32(uid)), size+sizeOf(e)
			return true
		})
		if !slices.Equal(uids, slices.Sorted(maps.Keys(want))) || size != l.bytes {
			t.Fatalf("at %d: %d of %d messages, %d bytes counted as %d", l.modseq, len(uids), len(want), size, l.bytes)
		}
	}
}

func TestTheCollectorNeedNotGoThroughListings(t *testing.T) {
	const messages = 500_000
	scanned := func() int64 {
		runtime.GC()
		s := []metrics.Sample{{Name: "/gc/scan/heap:bytes"}}
		metrics.Read(s)
		return int64(s[0].Value.Uint64())
	}
	before, l := scanned(), &listing{}
	for uid := range uint32(messages) {
		l.add(uid+1, &storepb.Entry{})
	}
	l.walk(1, func(store.UID, *storepb.Entry) bool { return true })
	if each := (scanned() - before) / messages; each > 8 {
		t.Errorf("it reads %d bytes for each message", each)
	}
	runtime.KeepAlive(l)
}

func TestOutline(t *testing.T) {
	l := &listing{}
	if unseen, seen := l.outline(nil); unseen != 0 || seen != 0 {
		t.Errorf("of an empty mailbox: %d, %d", unseen, seen)
	}
	for place := uint32(1); place <= 500; place++ {
		e := &storepb.Entry{Keywords: map[uint32][]string{3: {"a", "b"}, 400: {"c"}}[place]}
		if place < 200 || place == 300 {
			e.Flags = uint32(store.FlagSeen)
		}
		l.add(2*place, e)
	}
	var keywords []string
	unseen, seen := l.outline(func(list []string) { keywords = append(keywords, list...) })
	if unseen != 200 || seen != 600 || !slices.Equal(keywords, []string{"a", "b", "c"}) {
		t.Errorf("first unseen %d, last seen %d, keywords %q", unseen, seen, keywords)
	}
}
