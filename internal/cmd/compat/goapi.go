package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// apidiff is not a tool of go.mod, because it would raise the product's version of golang.org/x/exp.
const apidiff = "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"

const exemptionsFile = "internal/cmd/compat/exemptions.txt"

// testSupport matches a change in jepsen or in a package whose name ends in "test".
var testSupport = regexp.MustCompile(`^(\./|package ` + module + `/)(jepsen/|[\w/]*test[.:])`)

// newestFormat is the one constant whose value is meant to change: it names the newest data format.
const newestFormat = "./store/state.CommandVersion: value changed"

func compareGoAPI(released, scratch string) ([]string, error) {
	exemptions, err := os.ReadFile(exemptionsFile)
	if err != nil {
		return nil, err
	}
	exported := filepath.Join(scratch, "api")
	if _, err := output(released, nil, "go", "run", apidiff, "-m", "-w", exported, module); err != nil {
		return nil, err
	}
	changes, err := output(".", nil, "go", "run", apidiff, "-m", "-incompatible", exported, module)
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
