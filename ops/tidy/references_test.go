package tidy

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

var citation = regexp.MustCompile(`\bRFC ([0-9]{3,5})\b`)

// listed reads the numbers in protocol/rfc.txt once.
var listed = sync.OnceValues(func() (map[string]string, error) {
	raw, err := os.ReadFile(filepath.Join("..", "..", "protocol", "rfc.txt"))
	if err != nil {
		return nil, err
	}
	states := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[0] != "#" {
			states[fields[0]] = fields[1]
		}
	}
	return states, nil
})

// checkReferences: every RFC that the code cites stands in protocol/rfc.txt.
func checkReferences(f *goFile) []finding {
	states, err := listed()
	if err != nil {
		return []finding{{rule: "references", path: "protocol/rfc.txt", text: err.Error()}}
	}
	var found []finding
	for i, line := range strings.Split(f.text, "\n") {
		for _, m := range citation.FindAllStringSubmatch(line, -1) {
			if states[m[1]] == "" {
				found = append(found, finding{rule: "references", path: f.path, line: i + 1, text: m[0] + " is not listed in protocol/rfc.txt"})
			}
		}
	}
	return found
}

func TestListOfRFCsIsWellFormed(t *testing.T) {
	states, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	number := regexp.MustCompile(`^[1-9][0-9]{2,4}$`)
	for n, state := range states {
		if !number.MatchString(n) || state != "yes" && state != "partial" && state != "no" {
			t.Errorf("%s %s", n, state)
		}
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	dropped = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestLinksLeadSomewhere: each link of a document to another file of the project, or to a heading, finds it.
func TestLinksLeadSomewhere(t *testing.T) {
	top := root(t)
	err := filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != top && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" || d.Name() == "bin" || d.Name() == "node_modules") {
			return filepath.SkipDir
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range link.FindAllStringSubmatch(string(raw), -1) {
			if why := deadLink(path, m[1]); why != "" {
				t.Errorf("%s: %s: %s", strings.TrimPrefix(path, top+"/"), m[1], why)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// deadLink says why a link of the document at path leads nowhere; "" if it does, or leads out of the project.
func deadLink(path, to string) string {
	if strings.Contains(to, "://") || strings.HasPrefix(to, "mailto:") {
		return ""
	}
	file, anchor, _ := strings.Cut(to, "#")
	if file != "" {
		path = filepath.Join(filepath.Dir(path), file)
	}
	if _, err := os.Stat(path); err != nil {
		return "there is no such file"
	}
	if anchor == "" {
		return ""
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	for _, m := range heading.FindAllStringSubmatch(string(raw), -1) {
		if anchor == strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") {
			return ""
		}
	}
	return "there is no such heading"
}
