package state

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"sync"
	"weak"

	"google.golang.org/protobuf/proto"
)

// maxCapturedBytes limits the commands of one log, to keep the files small.
const maxCapturedBytes = 100 << 10

type capturedEntry struct {
	Test                   string `json:",omitempty"`
	Index, Term            uint64
	Command, Configuration []byte `json:",omitempty"`
	Hash                   string `json:",omitempty"`
}

type capturedLog struct {
	file  string
	bytes int
}

var (
	captureMu sync.Mutex
	captured  = map[weak.Pointer[Machine]]*capturedLog{}
	testName  = regexp.MustCompile(`\.(Test\w+)`)
)

// capture appends entries to the machine's file in $CAPTURE_DIR.
func capture(m *Machine, entries []Entry) {
	dir := os.Getenv("CAPTURE_DIR")
	if dir == "" {
		return
	}
	captureMu.Lock()
	defer captureMu.Unlock()
	log := captured[weak.Make(m)]
	if log == nil {
		test := "unknown"
		if match := testName.FindSubmatch(debug.Stack()); match != nil {
			test = string(match[1])
		}
		log = &capturedLog{file: filepath.Join(dir, fmt.Sprintf("%s.%05d", test, len(captured)))}
		captured[weak.Make(m)] = log
	}
	for _, e := range entries {
		if log.bytes += len(e.Command); log.bytes > maxCapturedBytes {
			return
		}
		x := capturedEntry{Index: e.Index, Term: e.Term, Command: e.Command}
		x.Configuration, _ = proto.Marshal(e.Configuration)
		f, err := os.OpenFile(log.file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err == nil {
			err = json.NewEncoder(f).Encode(x)
			f.Close()
		}
		if err != nil {
			panic(err)
		}
	}
}
