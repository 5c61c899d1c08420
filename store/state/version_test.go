package state

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

// recorded is an entry of a log that an older program applied, some with the hash of the state behind it.
type recorded struct {
	Test                   string // begins another log in the same file; the release's test that wrote it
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

// The logs of format 9 are those of the release's own tests; see testdata/recorder/record.
func TestCommandsOfVersion9HaveTheirOldEffect(t *testing.T) {
	replayAll(t, "testdata/version9-*.json.gz", 9)
}

// A format is closed by logs that contain every operation that it added.
func TestClosedFormatsHaveLogsOfTheirOperations(t *testing.T) {
	operations := new(storepb.Command).ProtoReflect().Descriptor().Oneofs().ByName("op")
	for version := uint32(store.FormatGuards); version < CommandVersion; version++ {
		logged := map[protoreflect.FieldDescriptor]bool{}
		files, _ := filepath.Glob(fmt.Sprintf("testdata/version%d-*.json.gz", version))
		for _, name := range files {
			for _, x := range slices.Concat(readLogs(t, name)...) {
				if c := new(storepb.Command); proto.Unmarshal(x.Command, c) == nil && c.Version == version {
					logged[c.ProtoReflect().WhichOneof(operations)] = true
				}
			}
		}
		before, after := fieldsOfVersion(t, version-1), fieldsOfVersion(t, version)
		for i := range operations.Fields().Len() {
			op := operations.Fields().Get(i)
			if name := "Command." + string(op.Name()); after[name] && !before[name] && !logged[op] {
				t.Errorf("no log of format %d contains %s", version, name)
			}
		}
	}
}

func replayAll(t *testing.T, pattern string, want int) {
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != want {
		t.Fatalf("logs %q (%v)", files, err)
	}
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) {
			for _, log := range readLogs(t, name) {
				if err := replayLog(log); err != nil {
					t.Errorf("the log %q: %v", log[0].Test, err)
				}
			}
		})
	}
}

// readLogs returns the logs of a file, which has at least one.
func readLogs(t *testing.T, name string) (logs [][]recorded) {
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for in := json.NewDecoder(z); ; {
		var x recorded
		if err := in.Decode(&x); errors.Is(err, io.EOF) && len(logs) > 0 {
			return logs
		} else if err != nil {
			t.Fatal(err)
		}
		if x.Test != "" || len(logs) == 0 {
			logs = append(logs, nil)
		}
		logs[len(logs)-1] = append(logs[len(logs)-1], x)
	}
}

// replayLog applies a log to an empty state, and compares the hashes.
func replayLog(log []recorded) error {
	m, err := Open(Config{Blobs: blob.NewMemory(), Self: "a", commitBytes: 10 << 10, keptNotes: 1})
	if err != nil {
		return err
	}
	defer m.Close()
	var batch []Entry
	for _, x := range log {
		e := Entry{Index: x.Index, Term: x.Term, Command: x.Command}
		if len(x.Configuration) > 0 {
			e.Configuration = &storepb.LogPosition{}
			if err := proto.Unmarshal(x.Configuration, e.Configuration); err != nil {
				return err
			}
		}
		if batch = append(batch, e); x.Hash == "" {
			continue
		}
		if err := m.Apply(batch); err != nil {
			return err
		}
		if _, hash, err := m.Hash(); err != nil || hash != x.Hash {
			return fmt.Errorf("entries %d to %d lead to another state than in their release (%v)", batch[0].Index, x.Index, err)
		}
		batch = nil
	}
	if len(batch) > 0 {
		return errors.New("the last entry has no hash")
	}
	return m.Check()
}
