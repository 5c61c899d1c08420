package db

import (
	"bytes"
	"regexp"
)

// broken finds lines that no fault excuses: a panic, also one that the program caught and logged, a data race, an invariant that does not hold,
// a state that had to be rebuilt.
var broken = regexp.MustCompile(`(?i)\bpanic\b|^fatal error: |DATA RACE|state differs from the majority|invariant|^goroutine \d+ \[`)

// panicOfFirstRelease matches a bug of 0.1.0, which upgrade tests run: at shutdown, gossip can read the
// closed state. The current code has no such method in package main.
var panicOfFirstRelease = regexp.MustCompile(`(?m)^panic: pebble: closed\n\ngoroutine .*\n(.+\n\t.+\n)+main\.\(\*node\)\.refuse\(`)

// suspicious are the lines of a log that a checker shall see, each kind of trace by its first line.
func suspicious(log []byte) []string {
	var out []string
	inTrace := false
	for line := range bytes.Lines(panicOfFirstRelease.ReplaceAll(log, nil)) {
		line = bytes.TrimRight(line, "\n")
		hit := broken.Match(line)
		if hit && !(inTrace && bytes.HasPrefix(line, []byte("goroutine "))) {
			out = append(out, string(line))
		}
		inTrace = hit || inTrace && !bytes.HasPrefix(line, []byte("time="))
	}
	return out
}

func lastLine(log []byte) string {
	log = bytes.TrimRight(log, "\n")
	return string(log[bytes.LastIndexByte(log, '\n')+1:])
}

// replaceMe finds what the program says when its data is lost: it must be replaced.
var replaceMe = regexp.MustCompile(`join anew|anew with an invite|replace this node|must be replaced|holds no node`)

// refused tells whether the process that was started last said that it has to be replaced.
func (n *Node) refused() bool { return replaceMe.Match(n.sinceStart()) }

// Logged reports whether the process that was started last has logged the text.
func (n *Node) Logged(text string) bool { return bytes.Contains(n.sinceStart(), []byte(text)) }

// reasons are words of a node that ends because its disk is damaged or fails, and says so.
var reasons = regexp.MustCompile(`damaged|corrupt|checksum|lost|anew|replace this node|the next start|input/output error`)

// SaysWhy tells whether a node that ended by itself gave a reason that an operator can act on.
func (n *Node) SaysWhy() bool {
	words := n.LastWords()
	return reasons.MatchString(words) && !broken.MatchString(words)
}
