package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// longTests maps a package's directory to the names of all its tests, and those to the reason why
// the quick run leaves them out, or to "".
type longTests map[string]map[string]string

// readLongTests reads a file in the format that .ci/long-tests describes.
func readLongTests(file string) (longTests, error) {
	lines, err := readLines(file)
	if err != nil {
		return nil, err
	}
	long, reason := longTests{}, ""
	for _, line := range lines {
		if strings.HasPrefix(line, "[") {
			reason = strings.Trim(line, "[]")
		} else if err := long.add(strings.Fields(line), reason); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return long, nil
}

func (long longTests) add(fields []string, reason string) (err error) {
	dir, names := fields[0], fields[1:]
	if reason == "" {
		return fmt.Errorf("%s is listed before the first [reason]", dir)
	}
	if long[dir] == nil {
		if long[dir], err = testsIn(dir); err != nil {
			return err
		}
	}
	except := len(names) == 0 || names[0] == "except"
	if len(names) > 0 && except {
		names = names[1:]
	}
	for _, name := range names {
		if _, ok := long[dir][name]; !ok {
			return fmt.Errorf("%s has no test %s", dir, name)
		}
	}
	for name, earlier := range long[dir] {
		if earlier == "" && slices.Contains(names, name) != except {
			long[dir][name] = reason
		}
	}
	return nil
}

var testFunc = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w*)\(\w+ \*testing\.[TF]\)`)

func testsIn(dir string) (map[string]string, error) {
	files, _ := filepath.Glob(filepath.Join(dir, "*_test.go"))
	tests := map[string]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for _, m := range testFunc.FindAllSubmatch(source, -1) {
			tests[string(m[1])] = ""
		}
	}
	if len(tests) == 0 {
		return nil, fmt.Errorf("%s has no tests", dir)
	}
	return tests, nil
}

// apply reports the long tests as skipped. It returns the packages in which tests remain, and the
// -test.skip pattern for each of their directories.
func (long longTests) apply(packages []string, exempt *regexp.Regexp, r *report) (remaining []string, skip map[string]string) {
	skip = map[string]string{}
	for _, p := range packages {
		dir := strings.TrimPrefix(p, "./")
		var names []string
		for _, name := range slices.Sorted(maps.Keys(long[dir])) {
			if reason := long[dir][name]; reason != "" && !exempt.MatchString(dir) {
				names = append(names, name)
				r.skip(dir+" "+name, reason+`; "make test-long" runs it`)
			}
		}
		if skip[dir] = ""; len(names) > 0 {
			skip[dir] = "^(" + strings.Join(names, "|") + ")$"
		}
		if len(names) == 0 || len(names) < len(long[dir]) {
			remaining = append(remaining, p)
		}
	}
	return remaining, skip
}

// readLines returns a file's lines without comments and empty lines. An indented line continues
// the one before it.
func readLines(file string) (lines []string, err error) {
	raw, err := os.ReadFile(file)
	for line := range strings.Lines(strings.ReplaceAll(string(raw), "\n ", " ")) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines, err
}
