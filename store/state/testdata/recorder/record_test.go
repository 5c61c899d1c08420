package state

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxEntriesPerTest leaves out the further logs of a test that has many long ones.
	maxEntriesPerTest = 250
	// Hashing reads the whole state. So after the first entries of a log, only some get a hash.
	denseHashes, hashInterval = 40, 25
	// maxKeys leaves out the logs with a large state, which would take long to replay.
	maxKeys = 10_000
)

// TestRecord writes the fields of this release, and one file of logs for each captured package.
func TestRecord(t *testing.T) {
	from := os.Getenv("RECORD_FROM")
	if from == "" {
		t.Skip("the script record runs it")
	}
	prefix := filepath.Join(os.Getenv("RECORD_TO"), fmt.Sprintf("version%d-", CommandVersion))
	packages, err := os.ReadDir(from)
	err = errors.Join(err, os.WriteFile(prefix+"fields.txt", schemaFields(), 0o644))
	for _, p := range packages {
		err = errors.Join(err, os.WriteFile(prefix+p.Name()+".json.gz", recordPackage(t, filepath.Join(from, p.Name())), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// schemaFields lists the fields of each message of store.proto on one line.
func schemaFields() (out []byte) {
	messages := new(storepb.Command).ProtoReflect().Descriptor().ParentFile().Messages()
	for i := range messages.Len() {
		var names []string
		for m, f := messages.Get(i), 0; f < m.Fields().Len(); f++ {
			names = append(names, fmt.Sprintf("%s.%s", m.Name(), m.Fields().Get(f).Name()))
		}
		if len(names) > 0 {
			out = fmt.Appendln(out, strings.Join(names, " "))
		}
	}
	return out
}

func recordPackage(t *testing.T, dir string) []byte {
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	z, _ := gzip.NewWriterLevel(&out, gzip.BestCompression)
	entries, finalStates := map[string]int{}, map[string]bool{}
	for _, f := range files {
		test, _, _ := strings.Cut(f.Name(), ".")
		if entries[test] >= maxEntriesPerTest {
			continue
		}
		log, err := hashLog(filepath.Join(dir, f.Name()))
		if err != nil {
			t.Logf("left out %s: %.100v", f.Name(), err)
			continue
		}
		if final := log[len(log)-1].Hash; !finalStates[final] {
			finalStates[final], log[0].Test = true, test
			entries[test] += len(log)
			for _, x := range log {
				_ = json.NewEncoder(z).Encode(x) // it writes to memory
			}
		}
	}
	_ = z.Close()
	return out.Bytes()
}

// hashLog applies a captured log to an empty state, with the configuration of replayLog. It fails
// for the logs of tests that began with a snapshot, or whose commands are meant to stop a node.
func hashLog(file string) (log []capturedEntry, err error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	m, err := Open(Config{Blobs: blob.NewMemory(), Self: "a", commitBytes: 10 << 10, keptNotes: 1})
	if err != nil {
		return nil, err
	}
	defer m.Close()
	last := bytes.Count(raw, []byte("\n")) - 1
	for line := range bytes.Lines(raw) {
		var x capturedEntry
		if err := json.Unmarshal(line, &x); err != nil {
			return nil, err
		}
		if len(log) == 0 && x.Index != 1 {
			return nil, errors.New("it does not begin with an empty state")
		}
		if err := applyCaptured(m, x); err != nil {
			return nil, err
		}
		if n := len(log); n < denseHashes || n%hashInterval == 0 || n == last {
			if _, x.Hash, err = m.Hash(); err != nil {
				return nil, err
			}
		}
		log = append(log, x)
	}
	if countKeys(m) > maxKeys {
		return nil, errors.New("its state is too large")
	}
	return log, m.Check()
}

func countKeys(m *Machine) (n int) {
	v := m.View()
	defer v.Close()
	_ = eachReplicated(v, func(_, _ []byte) error { n++; return nil }) // Hash has read them too
	return n
}

func applyCaptured(m *Machine, x capturedEntry) error {
	e := Entry{Index: x.Index, Term: x.Term, Command: x.Command}
	if len(x.Configuration) > 0 {
		e.Configuration = &storepb.LogPosition{}
		if err := proto.Unmarshal(x.Configuration, e.Configuration); err != nil {
			return err
		}
	}
	return m.Apply([]Entry{e})
}
