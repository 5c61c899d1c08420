package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// knownLicenses lists the licences that a dependency may have, each with a phrase that identifies it.
var knownLicenses = []struct{ id, phrase string }{
	{"Apache-2.0", "apache license version 2 0"},
	{"BSD-2-Clause", "redistributions in binary form must reproduce"},
	{"BSD-3-Clause", "to endorse or promote products derived from this software"},
	{"ISC", "distribute this software for any purpose with or without fee"},
	{"MIT", "permission is hereby granted free of charge to any person obtaining a copy"},
	{"MPL-2.0", "mozilla public license version 2 0"},
}

var (
	noticeName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|copyright|notice|patents)\b`)
	separators = regexp.MustCompile(`[^a-z0-9]+`)
)

// readNotices concatenates the licence and notice files in some directories of a module.
func readNotices(root string, dirs []string) (string, error) {
	var all strings.Builder
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return "", err
		}
		for _, e := range entries {
			if e.IsDir() || !noticeName.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
				continue
			}
			name := filepath.Join(dir, e.Name())
			text, err := os.ReadFile(name)
			if err != nil {
				return "", err
			}
			fmt.Fprintf(&all, "---- %s ----\n\n%s\n", strings.TrimPrefix(name, root+"/"), text)
		}
	}
	return all.String(), nil
}

// identifyLicenses returns the SPDX expression for the known licences in a text, or "" for none.
func identifyLicenses(text string) string {
	words := separators.ReplaceAllString(strings.ToLower(text), " ")
	var ids []string
	for _, l := range knownLicenses {
		if strings.Contains(words, l.phrase) {
			ids = append(ids, l.id)
		}
	}
	if slices.Contains(ids, "BSD-3-Clause") { // its text contains the other two clauses
		ids = slices.DeleteFunc(ids, func(id string) bool { return id == "BSD-2-Clause" })
	}
	return strings.Join(ids, " AND ")
}

const licenseFileHead = `Third-party licences

Quorumail contains the following software, unmodified. To get the source of a component, run
"go mod download NAME@VERSION" for a Go module, or "npm pack NAME@VERSION" for an npm package.

golang.org/x/crypto/x509roots/fallback is only in the container image. It supplies Mozilla's
list of CA certificates, which is under MPL-2.0.
`

// licenseFile returns all notices. Components with identical notices share one copy.
func licenseFile(components []component) []byte {
	var texts []string
	users := map[string][]component{}
	for _, c := range components {
		if users[c.notices] == nil {
			texts = append(texts, c.notices)
		}
		users[c.notices] = append(users[c.notices], c)
	}
	file := []byte(licenseFileHead)
	for _, text := range texts {
		file = fmt.Appendf(file, "\n%s\n", strings.Repeat("=", 100))
		for _, c := range users[text] {
			file = fmt.Appendf(file, "%s %s (%s): %s\n", c.name, c.version, c.ecosystem, c.license)
		}
		file = fmt.Appendf(file, "\n%s", text)
	}
	return file
}
