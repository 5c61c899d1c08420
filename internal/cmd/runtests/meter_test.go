package main

import (
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestMeterDividesTimeBetweenTests(t *testing.T) {
	const s = time.Second
	start := time.Now()
	m := newMeter("a", start)
	m.setRunning("TestAlone", true)
	m.advance(start.Add(1*s), []process{{pid: 1, cpu: 1 * s}})
	m.setRunning("TestAlone", false)
	m.setRunning("TestNode", true)
	m.setRunning("TestBeside", true)
	const dir = "TestNodesubtest123"
	m.advance(start.Add(2*s), []process{{pid: 1, cpu: 2 * s}, {2, 1, 1 * s, dir}, {3, 2, 4 * s, dir}})
	// Each parent then waits for its child, whose time must not count again.
	m.advance(start.Add(3*s), []process{{pid: 1, cpu: 3 * s}, {2, 1, 5 * s, dir}})
	m.advance(start.Add(4*s), []process{{pid: 1, cpu: 8 * s}})
	want := map[string][2]time.Duration{"": {8 * s, 4 * s}, "TestAlone": {1 * s, 1 * s}, "TestNode": {6 * s, 3 * s}, "TestBeside": {1 * s, 3 * s}}
	for _, c := range m.costs(start.Add(4*s), 8*s) {
		if got := [2]time.Duration{c.CPU, c.Wall}; got != want[c.Test] {
			t.Errorf("%q: CPU and wall time are %v, want %v", c.Test, got, want[c.Test])
		}
		delete(want, c.Test)
	}
	if len(want) > 0 {
		t.Errorf("missing: %v", want)
	}
}

func TestWrapperPassesOnOutputAndStatus(t *testing.T) {
	const script = `printf '\026=== RUN   TestA\n\026=== RUN   TestA/sub\n'; echo broken >&2; printf '\026--- FAIL: TestA (0s)\nno newline'; exit 3`
	var out strings.Builder
	costs, status, err := measure(exec.Command("sh", "-c", script), "a", &out)
	if err != nil || status != 3 || !strings.Contains(out.String(), "broken\n") || !strings.HasSuffix(out.String(), "no newline") {
		t.Errorf("status %d, error %v, output %q", status, err, &out)
	}
	if len(costs) != 2 || costs[1].Test != "TestA" {
		t.Errorf("measured %v", costs)
	}
	if _, _, err := measure(exec.Command("sh", "-c", "kill -KILL $$"), "a", &out); err == nil {
		t.Error("a killed binary was not reported")
	}
}

func TestMostExpensiveTestsArePrinted(t *testing.T) {
	file := write(t, t.TempDir()+"/costs", "")
	for _, c := range []cost{{"a", "", 9 * time.Second, time.Second}, {"a", "TestCheap", time.Second, time.Hour}, {"a", "TestCostly", 8 * time.Second, 2 * time.Second}} {
		if err := appendCosts(file, []cost{c}); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	if err := printCosts(&out, file, 1); err != nil {
		t.Fatal(err)
	}
	if got := out.String(); !strings.Contains(got, "used 9 s") || !strings.Contains(got, "8.0 s    2.0 s  a TestCostly") || strings.Contains(got, "TestCheap") {
		t.Errorf("printed:\n%s", got)
	}
}

func TestParentOfWaitingSubtestsDoesNotRun(t *testing.T) {
	active := activity{}
	for _, step := range []struct {
		line    string
		running bool
	}{
		{"=== RUN   TestA", true},
		{"=== RUN   TestA/serial", true},
		{"--- PASS: TestA/serial (0.00s)", true},
		{"=== RUN   TestA/parallel", true},
		{"=== PAUSE TestA/parallel", false},
		{"=== CONT  TestA/parallel", true},
		{"--- PASS: TestA/parallel (0.00s)", false},
	} {
		c, _ := parseChange(step.line)
		if test, running := active.apply(c); test != "TestA" || running != step.running {
			t.Errorf("after %q: %s runs: %t", step.line, test, running)
		}
	}
}
