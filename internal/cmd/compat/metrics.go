package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	descriptor = regexp.MustCompile(`fqName: "(quorumail_\w+)".*variableLabels: \{(.*)\}\}`)
	fullName   = regexp.MustCompile(`Name: +"(quorumail_\w*[a-z])",`)
)

// metricFacts returns the metrics that a node registered, with their labels. It adds the names that
// stand whole in the source, which covers those that only a front end has.
func metricFacts(root, registered string) (facts, error) {
	descriptors, err := os.ReadFile(registered)
	if err != nil {
		return nil, err
	}
	found := facts{}
	for _, m := range descriptor.FindAllStringSubmatch(string(descriptors), -1) {
		found["metric "+m[1]] = ""
		for label := range strings.FieldsFuncSeq(m[2], func(r rune) bool { return r == ',' }) {
			found["label "+label+" of "+m[1]] = ""
		}
	}
	if len(found) == 0 {
		return nil, errors.New("the node registered no metrics")
	}
	return found, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.Name() == "node_modules" || entry.Name() == ".git") && entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, m := range fullName.FindAllSubmatch(source, -1) {
			found["metric "+string(m[1])] = ""
		}
		return err
	})
}

func undocumentedMetrics(found facts, manual string) (problems []string) {
	for _, key := range slices.Sorted(maps.Keys(found)) {
		if name, ok := strings.CutPrefix(key, "metric "); ok && !strings.Contains(manual, "`"+name+"`") {
			problems = append(problems, key+": missing from docs/metrics.md")
		}
	}
	return problems
}
