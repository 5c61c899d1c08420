package config

import (
	flags "flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flags.Bool("update", false, "write docs/settings.md from the tables of this package")

// TestReferenceIsCurrent: docs/settings.md lists every setting and every key as the program knows them. After a change: go test ./ops/config -update
func TestReferenceIsCurrent(t *testing.T) {
	path := filepath.Join("..", "..", "docs", "settings.md")
	want := reference()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("docs/settings.md is not what the program knows; write it with: go test ./ops/config -update\n%s", diff)
	}
}

// referenceHead is the introduction of the page. "´" stands for a backquote.
const referenceHead = `# Settings

Quorumail is configured in two places:

| Place | Applies to | How to change it |
|---|---|---|
| [Cluster settings](#cluster-settings) | all nodes | Run ´quorumail set NAME VALUE´ on any node. The change takes effect everywhere within a second. |
| [Node configuration](#node-configuration) | one node | Edit ´/etc/quorumail/node.toml´, check it, and restart the node. |

This page lists every setting and key. It is generated from the source by ´go test ./ops/config -update´.

## Value formats

| Type | Examples |
|---|---|
| size | ´512KiB´, ´50MiB´, ´1GiB´ |
| duration | ´250ms´, ´10s´, ´5m´, ´12h´, ´7d´ |
| durations | ´5m, 30m, 1h´ |
| yes or no | ´yes´ or ´no´ in cluster settings; ´true´ or ´false´ in node.toml |
| networks | ´192.0.2.0/24, 2001:db8::/32, 192.0.2.1´ |
| languages | ´vi, en´ or ´en´ |
| host names | ´mail.example.org, imap.example.org´ |
| addresses (of a scanner) | ´127.0.0.1:3310´, ´/run/clamav/clamd.ctl´ |
| number per listener | ´25´ for all listeners, or a default with overrides: ´25, submission=50, lmtp=500´ |
| choice or duration per scanner | a default with overrides by scanner name or kind: ´1m, rspamd=20s´ |

## Older names

Some settings, values and keys have an older name, which the tables mention. Both names work in ´quorumail set´, the admin API and node.toml.

- The cluster stores the older name and value. They also appear in the audit log and in the JSON fields ´name´, ´value´ and ´default´.
  The fields ´standard_name´, ´standard_value´ and ´standard_default´ have the names on this page.
- A node.toml that sets a key under both names is rejected.
- Version 0.2.0 knows only the older keys. Keep them in node.toml for as long as you might roll back.

## Cluster settings

    quorumail set                                # list all settings and their values
    quorumail set smtp.max_message_bytes         # show one setting, with its description and range
    quorumail set smtp.max_message_bytes 100MiB  # change it
    quorumail set smtp.max_message_bytes --reset # restore the default

`

const referenceKeys = `
## Node configuration

The file is in TOML format.

    quorumail config show --defaults  # print a commented file with every key
    quorumail config check FILE       # check a file for errors
    quorumail config show             # print the values in effect

`

// reference is the page docs/settings.md.
func reference() string {
	var b strings.Builder
	b.WriteString(strings.TrimSuffix(strings.ReplaceAll(referenceHead, "´", "`"), "\n"))
	settings, family := Settings(), ""
	slices.SortFunc(settings, func(a, b Setting) int { return strings.Compare(a.StandardName, b.StandardName) })
	for _, s := range settings {
		if f, _, _ := strings.Cut(s.StandardName, "."); f != family {
			family = f
			fmt.Fprintf(&b, "\n### %s\n\n| Setting | Default | Type and range | Description |\n|---|---|---|---|\n", family)
		}
		span := s.StandardType()
		if s.Range != "" {
			span += ": " + s.RangeMessage().Text
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", s.StandardName, code(s.StandardValue(s.Default)), span, cell(strings.TrimSuffix(s.Doc, perListener))+olderNames(s))
	}
	b.WriteString(referenceKeys)
	for i, t := range tables {
		heading := "### Top-level keys"
		if t.name != "" {
			heading = "### [" + t.name + "]"
		}
		about := t.doc
		if t.name == "" {
			about = "`name`, `hostname` and `data_dir` are required. All other keys are optional."
		}
		fmt.Fprintf(&b, "%s\n\n%s\n\n| Key | Default | Range | Description |\n|---|---|---|---|\n", heading, cell(about))
		for _, f := range fields {
			if tableOf(f.key) == t.name {
				value := code(literal(f.value))
				if f.required {
					value = "required, such as " + value
				}
				fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", lastPart(keyAliases.standard(f.key)), value, rangeOf(f), cell(f.description()))
			}
		}
		if i < len(tables)-1 {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

var outOfRange = regexp.MustCompile(`out of range: choose (.+)`)

// rangeOf is what a key says when it is given too much or too little, "" where the values are no numbers.
func rangeOf(f field) string {
	var spans []string
	for _, v := range []any{int64(-1), "1ns", "1KiB", "99%"} {
		if !sameType(v, f.value) {
			continue
		}
		if err := f.set(&Config{}, v); err != nil {
			if m := outOfRange.FindStringSubmatch(err.Error()); m != nil {
				spans = append(spans, m[1])
			}
		}
	}
	return strings.Join(spans, ", or ")
}

// olderNames mentions the original spellings of a setting and its values.
func olderNames(s Setting) (text string) {
	if s.Name != s.StandardName {
		text = fmt.Sprintf(" Older name: `%s`.", s.Name)
	}
	for _, original := range slices.Sorted(maps.Keys(valueAliases[s.Name])) {
		text += fmt.Sprintf(" `%s` is the older name of `%s`.", original, s.StandardValue(original))
	}
	return text
}

// cell is text as it may stand in a table.
func cell(s string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(s)
}

func code(s string) string {
	if s == "" {
		return "empty"
	}
	return "`" + s + "`"
}
