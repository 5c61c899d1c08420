package siteconfig

import (
	"fmt"
	"slices"
	"strings"
)

// A Problem is a mistake in the file.
type Problem struct {
	Line    int    `json:"line,omitempty"` // 0: the file as a whole
	Message string `json:"message"`
}

// Problems is the error for an invalid file. It is sorted by line.
type Problems []Problem

// Error returns one line for each problem.
func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		if lines[i] = p.Message; p.Line > 0 {
			lines[i] = fmt.Sprintf("line %d: %s", p.Line, p.Message)
		}
	}
	return strings.Join(lines, "\n")
}

// maxProblems bounds the list, because each use of an anchor repeats the anchor's problems.
const maxProblems = 10_000

func (ps *Problems) add(line int, format string, args ...any) {
	if len(*ps) < maxProblems {
		*ps = append(*ps, Problem{line, fmt.Sprintf(format, args...)})
	} else if len(*ps) == maxProblems {
		*ps = append(*ps, Problem{0, "there are too many errors to list them all"})
	}
}

func (ps Problems) err() error {
	if len(ps) == 0 {
		return nil
	}
	return Problems(slices.Compact(slices.SortedStableFunc(slices.Values(ps), func(a, b Problem) int { return a.Line - b.Line })))
}
