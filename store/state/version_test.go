package state

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

// recorded is an entry of a log that an older program applied, some with the hash of the state behind it.
type recorded struct {
	Index, Term            uint64
	Command, Configuration []byte
	Hash                   string
}

// While a cluster is upgraded, programs of two versions apply the same commands, and must come to the same state: these logs were written, and their
// hashes taken, by the last program whose commands were of that version.
func TestCommandsOfVersion2HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version2-*.json.gz", 2)
}

func TestCommandsOfVersion3HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version3-*.json.gz", 3)
}

func TestCommandsOfVersion4HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version4-*.json.gz", 3)
}

func TestCommandsOfVersion5HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version5-*.json.gz", 3)
}

func TestCommandsOfVersion6HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version6-*.json.gz", 3)
}

func TestCommandsOfVersion7HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version7-*.json.gz", 3)
}

func TestCommandsOfVersion8HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version8-*.json.gz", 3)
}

func replayAll(t *testing.T, pattern string, logs int) {
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != logs {
		t.Fatalf("logs %q (%v)", files, err)
	}
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) { replayRecorded(t, name) })
	}
}

func replayRecorded(t *testing.T, name string) {
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	m, err := Open(Config{Blobs: blob.NewMemory(), Self: "a", commitBytes: 10 << 10, keptNotes: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	in := json.NewDecoder(z)
	for batch := []Entry(nil); ; {
		var x recorded
		if err := in.Decode(&x); errors.Is(err, io.EOF) && len(batch) == 0 {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		e := Entry{Index: x.Index, Term: x.Term, Command: x.Command}
		if len(x.Configuration) > 0 {
			e.Configuration = &storepb.LogPosition{}
			if err := proto.Unmarshal(x.Configuration, e.Configuration); err != nil {
				t.Fatal(err)
			}
		}
		if batch = append(batch, e); x.Hash == "" {
			continue
		}
		if err := m.Apply(batch); err != nil {
			t.Fatal(err)
		}
		if _, hash, err := m.Hash(); err != nil || hash != x.Hash {
			t.Fatalf("the state has another hash between entries %d and %d than it had (%v)", batch[0].Index, x.Index, err)
		}
		batch = nil
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}
