package ui_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// matchesIn returns the first group of each match in the files below root whose names end in suffix.
func matchesIn(t *testing.T, root, suffix, pattern string) map[string]bool {
	found, expression := map[string]bool{}, regexp.MustCompile(pattern)
	must(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, suffix) || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, match := range expression.FindAllSubmatch(text, -1) {
			found[string(match[1])] = true
		}
		return err
	}))
	return found
}

// findingCodes returns the codes in the manual, and those that the source writes out.
func findingCodes(t *testing.T) map[string]bool {
	codes := matchesIn(t, "../../../ops", ".go", `NewFinding\([\w.]+, "([\w.-]+)",`)
	for cell := range matchesIn(t, "../../../docs/troubleshooting.md", ".md", "(?m)^\\| (`[^|]+`) \\| (?:critical|warning|advice)") {
		for code := range strings.SplitSeq(cell, ", ") {
			codes[strings.Trim(code, "`")] = true
		}
	}
	return codes
}

func TestEveryFindingHasAFix(t *testing.T) {
	const table = "src/admin/overview/fixes.ts"
	codes, labels := findingCodes(t), englishLabels(t)
	ids := matchesIn(t, "src/admin", ".tsx", `\bid(?:: '|=")(\w+)['"]`) // of screens and cards
	for entry := range matchesIn(t, table, ".ts", `(?m)^  ('.+\]),$`) {
		parts := strings.FieldsFunc(entry, func(r rune) bool { return strings.ContainsRune("':[], ", r) })
		code, place := parts[0], append(parts[1:], "", "")
		switch screen, item := place[0], place[1]; {
		case !codes[code]:
			t.Errorf("%s has %s, which is not a finding", table, code)
		case screen != "" && !ids[screen], screen == "overview" && !ids[item]:
			t.Errorf("%s leads to %s/%s, which does not exist", code, screen, item)
		case screen == "settings" && labels["admin.settings.labels."+item]+labels["admin.settings.groups."+item] == "":
			t.Errorf("%s leads to %s, which is neither a setting nor a group", code, item)
		}
		delete(codes, code)
	}
	for code := range codes {
		t.Errorf("%s does not say where %s is fixed", table, code)
	}
}
