package moving

import (
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Exclusions are patterns for folders that an import leaves out. A pattern matches a folder and
// its subfolders, by the name at the source or at the destination, in any letter case. "*" matches
// any text and "?" any one character. Brackets are literal, as in "[Gmail]/Spam".
type Exclusions struct {
	patterns []exclusion
}

type exclusion struct {
	text    string
	matcher *regexp.Regexp
}

// NewExclusions compiles patterns.
func NewExclusions(patterns []string) *Exclusions {
	wildcards := strings.NewReplacer(`\*`, ".*", `\?`, ".")
	e := &Exclusions{}
	for _, p := range patterns {
		name := norm.NFC.String(strings.ToValidUTF8(strings.Trim(p, "/ "), "?"))
		expr := "(?is)^" + wildcards.Replace(regexp.QuoteMeta(name)) + "(/|$)"
		e.patterns = append(e.patterns, exclusion{p, regexp.MustCompile(expr)})
	}
	return e
}

// matching returns the patterns that match one of the names.
func (e *Exclusions) matching(names []string) (patterns []string) {
	if e == nil {
		return nil
	}
	for _, p := range e.patterns {
		for _, name := range names {
			if name != "" && p.matcher.MatchString(norm.NFC.String(name)) {
				patterns = append(patterns, p.text)
				break
			}
		}
	}
	return patterns
}

// excludes reports whether the folder with these alternative names is left out. If so, it notes
// the first name in the report.
func (im *importing) excludes(names ...string) bool {
	patterns := im.o.Exclude.matching(names)
	if len(patterns) == 0 {
		return false
	}
	im.reportOnce(Problem{Where: names[0], Reason: "left out by --exclude", Note: true})
	im.mu.Lock()
	defer im.mu.Unlock()
	for _, p := range patterns {
		im.matched[p] = true
	}
	return true
}

// reportUnusedExclusions points out patterns that may be misspelled.
func (im *importing) reportUnusedExclusions() {
	if im.o.Exclude == nil {
		return
	}
	for _, p := range im.o.Exclude.patterns {
		if !im.matched[p.text] {
			im.report.add(Problem{Where: "--exclude " + p.text, Reason: "no folder matches this pattern", Note: true})
		}
	}
}
