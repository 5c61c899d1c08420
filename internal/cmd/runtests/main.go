package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	module        = "github.com/quorumail/quorumail/"
	longTestsFile = ".ci/long-tests"
	expectedFile  = ".ci/expected-skips"
)

type options struct {
	quick, strict bool
	full          string
	budget        time.Duration
}

func main() {
	var o options
	flag.BoolVar(&o.quick, "quick", false, "leave out the tests in "+longTestsFile)
	flag.StringVar(&o.full, "full", "^$", "with -quick: run all tests of the packages that match this `regexp`")
	flag.BoolVar(&o.strict, "strict", false, "fail on a skip that "+expectedFile+" does not allow")
	flag.DurationVar(&o.budget, "budget", 0, "start no further packages after this time, except those that match -full")
	wrap := flag.String("wrap", "", "internal: run a test binary with the -test.skip that this JSON gives for its directory")
	flag.Parse()
	var err error
	if *wrap != "" {
		err = runBinary(*wrap, flag.Args())
	} else {
		err = run(o, flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

func run(o options, args []string) error {
	patterns, flags := args, []string(nil)
	if i := slices.Index(args, "--"); i >= 0 {
		patterns, flags = args[:i], args[i+1:]
	}
	packages, err := listPackages(patterns)
	if err != nil {
		return err
	}
	// The list is read in every mode, so that CI notices an entry that is out of date.
	long, err := readLongTests(longTestsFile)
	if err != nil {
		return err
	}
	exempt, err := regexp.Compile(o.full)
	if err != nil {
		return err
	}
	r := newReport(os.Stdout)
	if o.quick {
		var skip map[string]string
		packages, skip = long.apply(packages, exempt, r)
		if flags, err = withWrapper(flags, skip); err != nil {
			return err
		}
	}
	testErr := withinBudget(r, o.budget, packages, exempt, func(batch []string) error { return goTest(r, slices.Concat(flags, batch)) })
	r.summarize()
	if o.strict {
		return errors.Join(testErr, r.checkSkips(expectedFile))
	}
	return testErr
}

// listPackages returns the packages that have tests, as "./dir".
func listPackages(patterns []string) ([]string, error) {
	cmd := exec.Command("go", append([]string{"list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	return strings.Fields(strings.ReplaceAll(string(out), module, "./")), nil
}

func goTest(r *report, args []string) error {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := errors.Join(r.read(events), cmd.Wait()); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}

// withWrapper adds the -exec flag. The selection is part of it, and so of the test cache's key.
func withWrapper(flags []string, skip map[string]string) ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	selection, err := json.Marshal(skip)
	return append(flags, "-exec", fmt.Sprintf("'%s' -wrap '%s'", self, selection)), err
}

// runBinary replaces this process by a test binary. "go test" starts it in the package's directory.
func runBinary(selection string, command []string) error {
	var skip map[string]string
	if err := json.Unmarshal([]byte(selection), &skip); err != nil {
		return err
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	best := ""
	for dir := range skip {
		if strings.HasSuffix(here, "/"+dir) && len(dir) > len(best) {
			best = dir
		}
	}
	if skip[best] != "" {
		command = append(command, "-test.skip="+skip[best])
	}
	return syscall.Exec(command[0], command, os.Environ())
}
