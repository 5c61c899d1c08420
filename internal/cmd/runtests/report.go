package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is one line of "go test -json".
type event struct{ Action, Package, Test, Output string }

// report prints what "go test" prints without -v, and counts the results.
type report struct {
	out            io.Writer
	pending        map[string]map[string][]string // output by package and test, until the test ends
	passed, failed int
	failures       []string
	skipped        map[string][]string // "dir Test" by reason
}

func newReport(out io.Writer) *report {
	return &report{out: out, pending: map[string]map[string][]string{}, skipped: map[string][]string{}}
}

func (r *report) read(events io.Reader) error {
	for decoder := json.NewDecoder(events); ; {
		var e event
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			_, _ = io.Copy(r.out, events) // so that go test can finish
			return fmt.Errorf("read its output: %w", err)
		}
		r.handle(e)
	}
}

func (r *report) handle(e event) {
	if r.pending[e.Package] == nil {
		r.pending[e.Package] = map[string][]string{}
	}
	pending := r.pending[e.Package]
	switch {
	case e.Action == "build-output":
		fmt.Fprint(r.out, e.Output)
	case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
		pending[e.Test] = append(pending[e.Test], e.Output)
	case e.Action != "pass" && e.Action != "fail" && e.Action != "skip":
	case e.Test == "":
		r.endPackage(e, pending)
	default:
		r.endTest(e, pending[e.Test])
		delete(pending, e.Test)
	}
}

func (r *report) endTest(e event, output []string) {
	switch e.Action {
	case "pass":
		r.passed++
	case "fail":
		r.failed++
		r.failures = append(r.failures, digest(strings.TrimPrefix(e.Package, module)+" "+e.Test, output))
		fmt.Fprint(r.out, strings.Join(output, ""))
	case "skip":
		r.skip(strings.TrimPrefix(e.Package, module)+" "+e.Test, skipReason(output))
	}
}

// endPackage prints the package's result line. After a crash or a timeout it also prints the
// output of the tests that never ended.
func (r *report) endPackage(e event, pending map[string][]string) {
	if own := pending[""]; e.Action != "fail" && len(own) > 0 {
		fmt.Fprint(r.out, own[len(own)-1])
		return
	}
	for _, test := range slices.Backward(slices.Sorted(maps.Keys(pending))) {
		fmt.Fprint(r.out, strings.Join(pending[test], ""))
	}
}

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.+)`)

// skipReason returns the test's last log line, which is the argument of t.Skip.
func skipReason(output []string) string {
	for _, line := range slices.Backward(output) {
		if m := logLine.FindStringSubmatch(line); m != nil {
			return m[1]
		}
	}
	return "no reason given"
}

// digest is a failed test's name with the first line of its first and last messages. The summary
// repeats it, because the full output is far up in a long log.
func digest(test string, output []string) string {
	const first, last = 4, 6
	var lines []string
	for _, line := range output {
		if logLine.MatchString(line) {
			lines = append(lines, fmt.Sprintf("\n    %.200s", strings.TrimSpace(line)))
		}
	}
	if len(lines) > first+last {
		lines = slices.Replace(lines, first, len(lines)-last, "\n    ...")
	}
	return "FAILED " + test + strings.Join(lines, "")
}

func (r *report) skip(test, reason string) { r.skipped[reason] = append(r.skipped[reason], test) }

func (r *report) summarize() {
	total := 0
	for _, tests := range r.skipped {
		total += len(tests)
	}
	fmt.Fprintf(r.out, "\n%d tests passed, %d failed, %d skipped.\n", r.passed, r.failed, total)
	for _, reason := range r.reasons() {
		tests := r.skipped[reason]
		more := ""
		if len(tests) > 1 {
			more = ", ..."
		}
		fmt.Fprintf(r.out, "%5d  %s (%s%s)\n", len(tests), reason, tests[0], more)
	}
	for _, failure := range r.failures {
		fmt.Fprintln(r.out, failure)
	}
}

// reasons returns the reasons for skips, the most frequent first.
func (r *report) reasons() []string {
	return slices.SortedFunc(maps.Keys(r.skipped), func(a, b string) int {
		return cmp.Or(len(r.skipped[b])-len(r.skipped[a]), cmp.Compare(a, b))
	})
}

// checkSkips fails for each skip whose "dir Test: reason" matches no regular expression in file.
func (r *report) checkSkips(file string) error {
	lines, err := readLines(file)
	if err != nil {
		return err
	}
	expected, err := regexp.Compile(cmp.Or(strings.Join(lines, "|"), "^$"))
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	var unexpected []string
	for _, reason := range r.reasons() {
		for _, test := range r.skipped[reason] {
			if skip := test + ": " + reason; !expected.MatchString(skip) {
				unexpected = append(unexpected, skip)
			}
		}
	}
	if len(unexpected) > 0 {
		return fmt.Errorf("%s does not allow these skips:\n  %s", file, strings.Join(unexpected, "\n  "))
	}
	return nil
}
