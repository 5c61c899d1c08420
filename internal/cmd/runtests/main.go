package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	module        = "github.com/quorumail/quorumail/"
	longTestsFile = ".ci/long-tests"
	expectedFile  = ".ci/expected-skips"
)

type options struct {
	quick, strict, tmpfs bool
	full, costs, since   string
}

func main() {
	var o options
	flag.BoolVar(&o.quick, "quick", false, "leave out the tests in "+longTestsFile)
	flag.StringVar(&o.full, "full", "^$", "with -quick: run all tests of the packages that match this `regexp`")
	flag.StringVar(&o.since, "since", "", "test only the packages that the changes since this `commit` can affect")
	flag.BoolVar(&o.strict, "strict", false, "fail on a skip that "+expectedFile+" does not allow")
	flag.BoolVar(&o.tmpfs, "tmpfs", true, "keep the temporary files of most packages in "+tmpfsDir+", if it has room")
	flag.StringVar(&o.costs, "costs", "bin/test-costs.tsv", "record the CPU and wall time of each test in this `file`")
	wrap := flag.String("wrap", "", "internal: run a test binary with the -test.skip that this JSON gives for its directory")
	flag.Parse()
	var status int
	var err error
	if *wrap != "" {
		status, err = runBinary(*wrap, o.tmpfs, flag.Args())
	} else {
		err = run(o, flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		status = 1
	}
	os.Exit(status)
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
	if o.since != "" {
		if packages, err = selectAffected(o.since, packages, long); err != nil {
			return err
		}
	}
	exempt, err := regexp.Compile(o.full)
	if err != nil {
		return err
	}
	r := newReport(os.Stdout)
	var skip map[string]string
	if o.quick {
		packages, skip = long.apply(packages, exempt, r)
	}
	if flags, err = withWrapper(flags, skip, o.tmpfs); err != nil {
		return err
	}
	if err := startCosts(o.costs); err != nil {
		return err
	}
	if len(packages) > 0 {
		err = goTest(r, slices.Concat(flags, packages))
	}
	err = errors.Join(err, printCosts(r.out, o.costs, 15))
	r.summarize()
	if o.strict {
		return errors.Join(err, r.checkSkips(expectedFile))
	}
	return err
}

// startCosts creates an empty file for the wrappers' measurements, and tells them its path.
func startCosts(file string) error {
	path, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(path, nil, 0o644), os.Setenv(costsVariable, path))
}

// listPackages returns the packages that have tests, as "./dir".
func listPackages(patterns []string) ([]string, error) {
	out, err := output("go", append([]string{"list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"}, patterns...)...)
	return strings.Fields(strings.ReplaceAll(string(out), module, "./")), err
}

func goTest(r *report, args []string) error {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	cmd.Env = append([]string{toolchainGC}, os.Environ()...) // the caller's own GOGC wins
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
