package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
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
	released, err := loadRelease(commit)
	if err != nil {
		return nil, fmt.Errorf("inspect %s: %w", commit, err)
	}
	current, err := inspect(".", released.Facts)
	if err != nil {
		return nil, fmt.Errorf("inspect the working tree: %w", err)
	}
	packages, listErr := publicPackages(".")
	metricsManual, metricsErr := os.ReadFile("docs/metrics.md")
	librariesManual, librariesErr := os.ReadFile(librariesFile)
	if err := errors.Join(listErr, metricsErr, librariesErr); err != nil {
		return nil, err
	}
	fmt.Printf("compared %d facts and %d packages with %s\n", len(released.Facts), len(released.Packages), commit)
	api, err := compareGoAPI(released.export)
	return slices.Concat(compare(released.Facts, current), undocumentedMetrics(current, string(metricsManual)),
		undocumentedPackages(released.Packages, packages, string(librariesManual)), api), err
}

// corrections are the facts whose released value was a fault, with the one value that replaces it.
// Each must be among the changelog's incompatible changes.
var corrections = map[string]string{}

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
