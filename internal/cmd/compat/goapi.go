package main

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// apidiff is not a tool of go.mod, because it would raise the product's version of golang.org/x/exp.
const apidiff = "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"

const exemptionsFile = "internal/cmd/compat/exemptions.txt"

// testSupport matches a change in jepsen or in a package whose name ends in "test".
var testSupport = regexp.MustCompile(`^(\./|package ` + module + `/)(jepsen/|[\w/]*test[.:])`)

// newestFormat is the one constant whose value is meant to change: it names the newest data format.
const newestFormat = "./store/state.CommandVersion: value changed"

// runAPIDiff runs apidiff in dir. It keeps the program, because "go run" would ask the module proxy
// every time.
func runAPIDiff(dir string, args ...string) ([]byte, error) {
	tool, err := cached(path.Base(apidiff)+"-"+runtime.Version()+"-"+runtime.GOARCH, func(dir string) error {
		_, err := output(".", nil, "env", "GOBIN="+dir, "go", "install", "-ldflags=-s -w", apidiff)
		return err
	})
	if err != nil {
		return nil, err
	}
	// It keeps nearly all that it allocates, so frequent garbage collection only costs time.
	return output(dir, nil, "env", append([]string{"GOGC=400", filepath.Join(tool, "apidiff")}, args...)...)
}

// exportGoAPI writes the API of a copy of the sources to a file. apidiff compiles every package, so
// the programs and the exempt jepsen are first deleted from the copy.
func exportGoAPI(root, file string) error {
	for _, dir := range []string{"cmd", "internal/cmd", "jepsen"} {
		if err := os.RemoveAll(filepath.Join(root, dir)); err != nil {
			return err
		}
	}
	_, err := runAPIDiff(root, "-m", "-w", file, module)
	return err
}

// compareGoAPI compares the working tree with the file from exportGoAPI.
func compareGoAPI(export string) ([]string, error) {
	exemptions, err := os.ReadFile(exemptionsFile)
	if err != nil {
		return nil, err
	}
	changes, err := runAPIDiff(".", "-m", "-incompatible", export, module)
	return unexempted(string(changes), string(exemptions)), err
}

// unexempted filters apidiff's list of incompatible changes.
func unexempted(changes, exemptions string) (problems []string) {
	addedMethods := map[string]bool{}
	for line := range strings.Lines(exemptions) {
		method, reason, _ := strings.Cut(line, ": ")
		addedMethods[method+": added"] = strings.TrimSpace(reason) != ""
	}
	for line := range strings.Lines(changes) {
		change, ok := strings.CutPrefix(strings.TrimSpace(line), "- ")
		if ok && !testSupport.MatchString(change) && !addedMethods[change] && !strings.HasPrefix(change, newestFormat) {
			problems = append(problems, "Go API "+change)
		}
	}
	return problems
}
