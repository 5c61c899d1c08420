package receipt

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"
)

var base = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func day(n int) int64 { return base.AddDate(0, 0, n).UnixMilli() }

func readAll(t *testing.T, l *Log, since int64) (ids []uint64, last Page) {
	t.Helper()
	q, damaged := Query{SinceUnixMs: since, UntilUnixMs: day(100)}, 0
	for more := true; more; more = q.Segment != 0 {
		var err error
		if last, err = l.Read(q); err != nil {
			t.Fatal(err)
		}
		for _, r := range last.Receipts {
			ids = append(ids, r.ID)
		}
		q.Segment, damaged = last.Next, damaged+last.Damaged
	}
	last.Damaged = damaged
	return ids, last
}

// filled returns a log with one receipt on each of five days.
func filled(t *testing.T) *Log {
	l := Open(filepath.Join(t.TempDir(), "receipts"))
	for n := range 5 {
		if err := l.Append(Receipt{UnixMs: day(n), ID: uint64(n)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return Open(l.dir)
}

func TestExpiryIsReportedAsAGap(t *testing.T) {
	l := filled(t)
	if ids, p := readAll(t, l, day(2)); !slices.Equal(ids, []uint64{2, 3, 4}) || p.CompleteUnixMs != 0 {
		t.Errorf("a complete log: %v, %+v", ids, p)
	}
	if err := l.Expire(time.UnixMilli(day(2)+1), MaxBytes); err != nil {
		t.Fatal(err)
	}
	if ids, p := readAll(t, l, 0); !slices.Equal(ids, []uint64{2, 3, 4}) || p.CompleteUnixMs != day(2) {
		t.Errorf("after expiry by age: %v, %+v", ids, p)
	}
	if err := l.Expire(base, 1); err != nil {
		t.Fatal(err)
	}
	if ids, p := readAll(t, l, 0); !slices.Equal(ids, []uint64{4}) || p.CompleteUnixMs != day(4) {
		t.Errorf("after expiry by size: %v, %+v", ids, p)
	}
}

func TestDamageIsCountedAndATornEndIsNot(t *testing.T) {
	l := filled(t)
	line, _ := encode(Receipt{UnixMs: day(1), ID: 7})
	content := slices.Concat(bytes.Replace(line, []byte(`"id":7`), []byte(`"id":8`), 1), line, line[:20])
	if err := os.WriteFile(l.path(day(1)), content, 0o600); err != nil {
		t.Fatal(err)
	}
	if ids, p := readAll(t, l, 0); !slices.Equal(ids, []uint64{0, 7, 2, 3, 4}) || p.Damaged != 1 {
		t.Errorf("%v, %+v", ids, p)
	}
}

func TestFailedWriteIsRememberedAcrossRestarts(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "receipts")
	l := Open(dir)
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if l.Append(Receipt{UnixMs: day(1)}) == nil {
		t.Fatal("a receipt was written into a directory that is a file")
	}
	for _, err := range []error{os.Remove(dir), l.Append(Receipt{UnixMs: day(2)}), l.Close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, p := readAll(t, Open(dir), 0); p.CompleteUnixMs != day(1) {
		t.Errorf("%+v", p)
	}
}

func FuzzDecode(f *testing.F) {
	line, _ := encode(Receipt{UnixMs: 1, Index: 2, ID: 3, Sender: "an@example.org", Accounts: []uint64{4}})
	f.Add(line[:len(line)-1])
	f.Fuzz(func(t *testing.T, data []byte) {
		r, ok := decode(data)
		if !ok {
			return
		}
		first, _ := encode(r)
		again, ok := decode(first[:len(first)-1])
		if second, _ := encode(again); !ok || !reflect.DeepEqual(first, second) {
			t.Errorf("%q became %q", first, second)
		}
	})
}
