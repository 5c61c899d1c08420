package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const module = "github.com/quorumail/quorumail"

// facts describes interfaces: the key names one, and the value is what must stay the same.
type facts map[string]string

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: compat COMMIT")
		os.Exit(2)
	}
	problems, err := compareWith(os.Args[1])
	if err != nil {
		problems = append(problems, err.Error())
	}
	if len(problems) > 0 {
		fmt.Fprintln(os.Stderr, strings.Join(problems, "\n"))
		os.Exit(1)
	}
}

func compareWith(commit string) (problems []string, err error) {
	scratch, err := os.MkdirTemp("", "compat")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	released := filepath.Join(scratch, "release")
	if err := extract(commit, released); err != nil {
		return nil, err
	}
	before, err := inspect(released, filepath.Join(scratch, "old"), nil)
	if err != nil {
		return nil, fmt.Errorf("inspect %s: %w", commit, err)
	}
	after, err := inspect(".", filepath.Join(scratch, "new"), before)
	if err != nil {
		return nil, fmt.Errorf("inspect the working tree: %w", err)
	}
	manual, err := os.ReadFile("docs/metrics.md")
	if err != nil {
		return nil, err
	}
	fmt.Printf("compared %d facts with %s\n", len(before), commit)
	api, err := compareGoAPI(released, scratch)
	return slices.Concat(compare(before, after), undocumentedMetrics(after, string(manual)), api), err
}

func extract(commit, dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	archive, err := output(".", nil, "git", "archive", commit)
	if err == nil {
		_, err = output(dir, archive, "tar", "x")
	}
	return err
}

// corrections are the facts whose released value was a fault, with the one value that replaces it.
// Each must be among the changelog's incompatible changes.
var corrections = map[string]string{
	"setting auth.scram_iterations": "number, default 65536", // Cyrus SASL refuses more
	"setting backup.rate":           "size, default 0B",      // a fixed rate is too slow for a large site
}

// compare lists the facts of the release that no longer hold.
func compare(before, after facts) (problems []string) {
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if now, ok := after[key]; !ok {
			problems = append(problems, key+": removed")
		} else if corrected, listed := corrections[key]; now != before[key] && (!listed || now != corrected) {
			problems = append(problems, fmt.Sprintf("%s: changed from %q to %q", key, before[key], now))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(after)) {
		// A new required field breaks old clients, unless the object that holds it is new too.
		if object, _, ok := strings.Cut(key, requires); ok && before[key] == "" && before[object] != "" {
			problems = append(problems, key+": newly required")
		}
	}
	return problems
}

// output runs a program in dir and returns its standard output.
func output(dir string, stdin []byte, program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stderr = dir, bytes.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return out, nil
}
