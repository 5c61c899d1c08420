package doctext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"syscall"
)

// exitUnconfined is the exit status of a worker that has not looked at its document.
const exitUnconfined = 71 // EX_OSERR

// Main is the worker process. It writes the text of the document on stdin to stdout, and exits.
func Main() {
	if confine() != nil {
		os.Exit(exitUnconfined)
	}
	out := newTextWriter(os.Stdout)
	os.Stdout = os.Stderr // the PDF library prints some of its complaints
	if document, err := io.ReadAll(os.Stdin); err == nil {
		writeText(out, document)
	}
	os.Exit(0)
}

// confine sets limits that the process cannot raise again.
func confine() error {
	// These two only make the node the better survivor, and a container may forbid them.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, 10)

	debug.SetMaxStack(maxMemoryBytes / 8)
	debug.SetMemoryLimit(maxMemoryBytes / 2) // collects garbage before the hard limit is near
	var errs []error
	for resource, limit := range map[int]uint64{
		syscall.RLIMIT_DATA:   mappedDataBytes() + maxMemoryBytes,
		syscall.RLIMIT_CPU:    uint64(maxCPUTime.Seconds()),
		syscall.RLIMIT_CORE:   0,
		syscall.RLIMIT_FSIZE:  0,
		syscall.RLIMIT_NOFILE: 0,
	} {
		errs = append(errs, syscall.Setrlimit(resource, &syscall.Rlimit{Cur: limit, Max: limit}))
	}
	return errors.Join(errs...)
}

// mappedDataBytes returns how much of RLIMIT_DATA the runtime has already taken, or 0 if unknown.
func mappedDataBytes() uint64 {
	var skipped, pages uint64
	statm, _ := os.ReadFile("/proc/self/statm")
	_, _ = fmt.Sscan(string(statm), &skipped, &skipped, &skipped, &skipped, &skipped, &pages)
	return pages * uint64(os.Getpagesize())
}

// writeText writes as much of a document's text as can be read.
func writeText(w *textWriter, document []byte) {
	w.Attempt(func() {
		switch {
		case bytes.HasPrefix(document, []byte("PK\x03\x04")):
			writeZipped(w, document)
		case bytes.HasPrefix(document, []byte("\xD0\xCF\x11\xE0")):
			writeCompound(w, document)
		case bytes.Contains(document[:min(len(document), 1024)], []byte("%PDF-")):
			writePDF(w, document)
		}
	})
}
