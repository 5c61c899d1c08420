package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
)

// batchSize is how many packages start together, and so bounds how far a run exceeds its budget.
const batchSize = 12

// withinBudget tests the required packages, and then the others in their order until the budget is
// used up. It reports the rest as skipped. A budget of 0 is unlimited.
func withinBudget(r *report, budget time.Duration, packages []string, required *regexp.Regexp, test func([]string) error) error {
	if budget == 0 {
		return test(packages)
	}
	start := time.Now()
	var first, others []string
	for _, p := range packages {
		if required.MatchString(strings.TrimPrefix(p, "./")) {
			first = append(first, p)
		} else {
			others = append(others, p)
		}
	}
	var err error
	if len(first) > 0 {
		err = test(first)
	}
	for batch := range slices.Chunk(others, batchSize) {
		if time.Since(start) < budget {
			err = errors.Join(err, test(batch))
			continue
		}
		for _, p := range batch {
			r.skip(strings.TrimPrefix(p, "./")+" (whole package)", "the time budget was used up")
		}
	}
	return err
}
