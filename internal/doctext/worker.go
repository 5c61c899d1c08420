package doctext

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"syscall"
)

// exitUnconfined is the exit status of a worker that has not looked at any document.
const exitUnconfined = 71 // EX_OSERR

// Main is the worker process. It answers each document on stdin with its text on stdout. It does
// not return.
func Main() {
	if confine() != nil {
		os.Exit(exitUnconfined)
	}
	// Outside the heap, a document is neither copied as it grows nor a cause of garbage collection.
	space, err := syscall.Mmap(-1, 0, maxDocumentBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		os.Exit(exitUnconfined)
	}
	stdout := os.Stdout
	os.Stdout = os.Stderr // the PDF library prints some of its complaints
	serve(os.Stdin, stdout, space)
	os.Exit(0)
}

// serve returns when the parent is gone, or after a document that took much memory. The runtime
// never unmaps its heap, so the next document might not get its full allowance.
func serve(stdin io.Reader, stdout io.Writer, space []byte) {
	in, frames := bufio.NewReaderSize(stdin, 64<<10), frameWriter{bufio.NewWriterSize(stdout, 2*textBufferBytes)}
	text, receipt := newTextWriter(frames), make([]byte, receiptBytes)
	mapped := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
	for {
		document := bytes.NewBuffer(space[:0])
		if _, err := io.ReadFull(in, receipt); err != nil || readFrames(document, in, len(space)) != nil {
			return
		}
		_, _ = stdout.Write(receipt) // without a parent, End fails too
		text.begun = false
		writeText(text, slices.Clip(document.Bytes())) // no parser can slice into an earlier document
		metrics.Read(mapped)
		if mapped[0].Value.Uint64()+uint64(document.Len()) > retireMemoryBytes || frames.End() != nil {
			return
		}
	}
}

// confine sets limits that the process cannot raise again.
func confine() error {
	const niceness = 10
	// These only make the node the better survivor, and a container may forbid them.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, niceness)
	threads, _ := os.ReadDir("/proc/self/task") // on Linux, each has its own priority
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, niceness)
	}

	debug.SetGCPercent(400) // most of a small heap is the binary's global data, which every cycle scans
	debug.SetMaxStack(maxMemoryBytes / 8)
	debug.SetMemoryLimit(maxMemoryBytes / 2) // collects garbage before the hard limit is near
	var errs []error
	for resource, limit := range map[int]uint64{
		syscall.RLIMIT_DATA:   mappedDataBytes() + maxMemoryBytes,
		syscall.RLIMIT_CPU:    uint64(lifetimeCPUTime.Seconds()),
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
