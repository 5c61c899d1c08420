package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func write(t *testing.T, name, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

const events = `
{"Action":"output","Package":"a","Test":"TestQuiet","Output":"    a_test.go:1: chatter\n"}
{"Action":"pass","Package":"a","Test":"TestQuiet"}
{"Action":"output","Package":"a","Test":"TestPower","Output":"    a_test.go:2: starting\n"}
{"Action":"output","Package":"a","Test":"TestPower","Output":"    a_test.go:3: FUSE is missing\n"}
{"Action":"output","Package":"a","Test":"TestPower","Output":"--- SKIP: TestPower (0.00s)\n"}
{"Action":"skip","Package":"a","Test":"TestPower"}
{"Action":"output","Package":"a","Test":"TestWrong","Output":"    a_test.go:4: got 1, want 2\n"}
{"Action":"fail","Package":"a","Test":"TestWrong"}
{"Action":"output","Package":"a","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"a"}
`

func TestReportShowsFailuresAndSkips(t *testing.T) {
	var out strings.Builder
	r := newReport(&out)
	if err := r.read(strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}
	r.summarize()
	for _, want := range []string{"FAILED a TestWrong\n    a_test.go:4: got 1, want 2\n", "panic: test timed out", "1 tests passed, 1 failed, 1 skipped.", "1  FUSE is missing (a TestPower)"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
	if strings.Contains(out.String(), "chatter") {
		t.Error("the log of a passing test was printed")
	}
	t.Chdir(t.TempDir())
	for list, allowed := range map[string]bool{"": false, "# comment\nsoak test\n": false, "soak test\n^a TestPower: FUSE\n": true} {
		if err := r.checkSkips(write(t, "expected", list)); (err == nil) != allowed {
			t.Errorf("with the list %q: %v", list, err)
		}
	}
}

func TestQuickRunLeavesOutTheListedTests(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"a", "b", "c", "core", "unlisted"} {
		write(t, dir+"/x_test.go", "func TestOne(t *testing.T) {}\nfunc TestTwo(t *testing.T) {}\n")
	}
	long, err := readLongTests(write(t, "long", "[slow]\na TestOne\nb except\n  TestOne\nc\ncore\n"))
	if err != nil {
		t.Fatal(err)
	}
	r := newReport(nil)
	remaining, skip := long.apply([]string{"./a", "./b", "./c", "./core", "./unlisted"}, regexp.MustCompile("^core"), r)
	if !slices.Equal(remaining, []string{"./a", "./b", "./core", "./unlisted"}) || skip["a"] != "^(TestOne)$" || skip["b"] != "^(TestTwo)$" || skip["core"] != "" {
		t.Errorf("runs %v, skipping %v", remaining, skip)
	}
	if got := r.skipped[`slow; "make test-long" runs it`]; !slices.Equal(got, []string{"a TestOne", "b TestTwo", "c TestOne", "c TestTwo"}) {
		t.Errorf("reported %v", r.skipped)
	}
	for _, list := range []string{"[slow]\na TestRenamed\n", "[slow]\ngone\n", "a TestOne\n"} {
		if _, err := readLongTests(write(t, "long", list)); err == nil {
			t.Errorf("%q was accepted", list)
		}
	}
}
