package doctext

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
)

// nextWorker checks the text of a small document, and returns the worker that has read it.
func nextWorker(t *testing.T) *process {
	t.Helper()
	if got := extract(t, docxWith("<t>next</t>")); got[0] != "next" {
		t.Fatalf("the next document has the text %q", got)
	}
	p := workers.pop()
	workers.put(p)
	return p
}

// onlyWorker replaces the workers of earlier tests by a new one.
func onlyWorker(t *testing.T) *process {
	StopIdleWorkers()
	return nextWorker(t)
}

func TestWorkerIsReusedAndCounted(t *testing.T) {
	p, before := onlyWorker(t), CPUTime()
	for name, document := range samples(t) {
		half := document[:len(document)/2] // the other half is still in the worker's memory
		if got := extract(t, document, half, nil); got[0] != inProcess(document) || got[1] != inProcess(half) || got[2] != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
	if nextWorker(t) != p || CPUTime() <= before {
		t.Errorf("the worker read %d documents in %v", p.documents, CPUTime()-before)
	}
	limits, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", p.cmd.Process.Pid))
	if !regexp.MustCompile(`(?s)cpu time +\d+ +\d+ .*data size +\d+ +\d+ .*open files +0 +0 `).Match(limits) {
		t.Errorf("limits: %v\n%s", err, limits)
	}
}

func TestWorkerIsReplaced(t *testing.T) {
	fails := func(t *testing.T, document io.Reader) {
		if texts, err := (Extractor{}).Extract(t.Context(), []io.Reader{document}); err == nil {
			t.Errorf("no error, but %q", texts)
		}
	}
	for name, event := range map[string]func(*testing.T, *process){
		"died while idle": func(_ *testing.T, p *process) { p.cmd.Process.Kill(); <-p.exited },
		"parent gone":     func(_ *testing.T, p *process) { p.stdin.Close(); <-p.exited },
		"idle":            func(_ *testing.T, p *process) { p.expiry.Reset(0); <-p.exited },
		"documents":       func(t *testing.T, p *process) { p.documents = retireDocuments - 1; extract(t, nil) },
		"CPU time":        func(_ *testing.T, p *process) { p.cpu = retireCPUTime },
		"memory":          func(t *testing.T, _ *process) { extract(t, pdfWith("", "BT "+strings.Repeat("[", 1<<20))) },
		"text":            func(t *testing.T, _ *process) { extract(t, docxWith("<t>", strings.Repeat("x", MaxTextBytes+1))) },
		"half a document": func(t *testing.T, _ *process) {
			fails(t, io.MultiReader(bytes.NewReader(make([]byte, 1<<20)), iotest.ErrReader(io.ErrUnexpectedEOF)))
		},
		"unread answer": func(t *testing.T, p *process) {
			if err := p.send(bytes.NewReader(docxWith("<t>secret</t>"))); err != nil {
				t.Fatal(err)
			}
			fails(t, strings.NewReader(""))
		},
		"service stopped": func(t *testing.T, p *process) {
			p.cmd.Process.Signal(syscall.SIGTERM)
			if <-p.exited; p.outsideCause() == nil {
				t.Error("a document would be blamed")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := onlyWorker(t)
			if event(t, p); nextWorker(t) == p {
				t.Fatal("the worker was reused")
			}
			<-p.exited
		})
	}
}

func TestParentLimitsCPUTime(t *testing.T) {
	p := onlyWorker(t)
	workers.pop()
	p.cpu -= maxCPUTime // the next measurement charges this to the document
	endless := bytes.NewReader(pdfWith(strings.Repeat("/X Do ", 20), "", "/X Do"))
	if err := p.send(endless); err != nil {
		t.Fatal(err)
	}
	if p.watch(t.Context(), p.exited); p.measure() || p.cpu >= maxCPUTime {
		t.Errorf("the worker used %v", p.cpu)
	}
	p.stop()
}

func TestConcurrentCallsGetTheirOwnText(t *testing.T) {
	var calls sync.WaitGroup
	for caller := range 3 {
		calls.Go(func() {
			for n := range 20 {
				want := fmt.Sprint(caller, n)
				got, err := Extractor{}.Extract(t.Context(), []io.Reader{iotest.OneByteReader(bytes.NewReader(docxWith("<t>", want)))})
				if err != nil || got[0] != want {
					t.Errorf("%q, %v; want %q", got, err, want)
				}
			}
		})
	}
	calls.Wait()
}
