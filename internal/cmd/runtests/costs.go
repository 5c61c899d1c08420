package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// A cost is the time that a top-level test took, or a whole package if Test is empty.
type cost struct {
	Dir, Test string
	CPU, Wall time.Duration
}

// wholePackage stands in the test column of a package's own line.
const wholePackage = "-"

// appendCosts adds a line for each cost: CPU seconds, wall seconds, directory and test. It uses
// one write, because several wrappers share the file.
func appendCosts(file string, costs []cost) error {
	var lines strings.Builder
	for _, c := range costs {
		fmt.Fprintf(&lines, "%.2f\t%.2f\t%s\t%s\n", c.CPU.Seconds(), c.Wall.Seconds(), c.Dir, cmp.Or(c.Test, wholePackage))
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(lines.String())
	return cmp.Or(err, f.Close())
}

func readCosts(file string) (packages, tests []cost, err error) {
	lines, err := readLines(file)
	for _, line := range lines {
		var c cost
		var cpu, wall float64
		if _, err := fmt.Sscan(line, &cpu, &wall, &c.Dir, &c.Test); err != nil {
			return nil, nil, fmt.Errorf("%s: %q: %w", file, line, err)
		}
		c.CPU, c.Wall = time.Duration(cpu*float64(time.Second)), time.Duration(wall*float64(time.Second))
		if c.Test == wholePackage {
			c.Test = ""
			packages = append(packages, c)
		} else {
			tests = append(tests, c)
		}
	}
	return packages, tests, err
}

// printCosts prints the n packages and the n tests that used the most CPU time.
func printCosts(out io.Writer, file string, n int) error {
	packages, tests, err := readCosts(file)
	if err != nil || len(packages) == 0 {
		return err
	}
	var total time.Duration
	for _, c := range packages {
		total += c.CPU
	}
	fmt.Fprintf(out, "\nThe tests used %.0f s of CPU time, without compiling and linking. %s lists each test.\n", total.Seconds(), file)
	printMostExpensive(out, "package", packages, n)
	printMostExpensive(out, "test", tests, n)
	return nil
}

func printMostExpensive(out io.Writer, what string, costs []cost, n int) {
	slices.SortStableFunc(costs, func(a, b cost) int { return cmp.Compare(b.CPU, a.CPU) })
	fmt.Fprintf(out, "%8s %8s  %s\n", "CPU", "wall", what)
	for _, c := range costs[:min(n, len(costs))] {
		fmt.Fprintf(out, "%6.1f s %6.1f s  %s\n", c.CPU.Seconds(), c.Wall.Seconds(), strings.TrimSpace(c.Dir+" "+c.Test))
	}
}
