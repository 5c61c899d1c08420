package packaging

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A section is the text of a page between two headings.
type section struct {
	anchor   string   // "page.md#heading", as in a link
	commands []string // in the printed order
}

var (
	heading  = regexp.MustCompile(`^#+ (.*)`)
	listItem = regexp.MustCompile(`^ *(\d+\.|-) +`)
	codeSpan = regexp.MustCompile("(\\[?)`([^`]+)`")
	comment  = regexp.MustCompile(`(^|\s+)# .*`)
	// program tells a command in running text from a flag, a setting or a file name.
	program = regexp.MustCompile(`^(sudo|quorumail|systemctl|journalctl|apt|apt-get|dpkg|rm|mv|cp|scp|chown|chmod|install) `)
	// shellLine tells the first line of a block of commands from that of sample output or a file.
	shellLine = regexp.MustCompile(`^[a-z.#]`)
	notInLink = regexp.MustCompile(`[^a-z0-9 _-]`)
)

// parsePage splits a Markdown page into sections. A command is a line of a block of commands, or a
// code span that starts with the name of a program. A span without sudo that is the text of a link
// only refers to another section.
func parsePage(name, text string) []section {
	sections := []section{{anchor: name}}
	var paragraph, blockStart, continued string
	fenced, margin := false, 0 // margin is the indentation of the current list item's text
	add := func(command string) {
		last := &sections[len(sections)-1]
		last.commands = append(last.commands, command)
	}
	endParagraph := func() {
		for _, m := range codeSpan.FindAllStringSubmatch(paragraph, -1) {
			if program.MatchString(m[2]) && (m[1] == "" || strings.HasPrefix(m[2], "sudo ")) {
				add(m[2])
			}
		}
		paragraph, blockStart = "", ""
	}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, " \r\n")
		trimmed := strings.TrimLeft(line, " ")
		indent := len(line) - len(trimmed)
		switch {
		case trimmed == "":
			endParagraph()
		case strings.HasPrefix(trimmed, "```"):
			endParagraph()
			fenced = !fenced
		case fenced || paragraph == "" && indent >= margin+4:
			if blockStart = cmp.Or(blockStart, trimmed); !shellLine.MatchString(blockStart) {
				continue
			}
			command := continued + comment.ReplaceAllString(trimmed, "")
			if start, more := strings.CutSuffix(command, `\`); more {
				continued = start
			} else if continued = ""; command != "" {
				add(command)
			}
		case heading.MatchString(line):
			endParagraph()
			title := notInLink.ReplaceAllString(strings.ToLower(heading.FindStringSubmatch(line)[1]), "")
			sections, margin = append(sections, section{anchor: name + "#" + strings.ReplaceAll(title, " ", "-")}), 0
		default:
			if marker := listItem.FindString(line); marker != "" {
				margin = len(marker)
			} else if paragraph == "" {
				margin = min(margin, indent)
			}
			paragraph += " " + trimmed
		}
	}
	endParagraph()
	return sections
}

// readPage parses a page of the manual, or the README.
func readPage(name string) ([]section, error) {
	text, err := os.ReadFile(path.Join("../../docs", name))
	return parsePage(name, string(text)), err
}

func readSection(anchor string) (section, error) {
	page, _, _ := strings.Cut(anchor, "#")
	sections, err := readPage(page)
	if err != nil {
		return section{}, err
	}
	i := slices.IndexFunc(sections, func(s section) bool { return s.anchor == anchor })
	if i < 0 {
		return section{}, fmt.Errorf("the manual has no section %s", anchor)
	}
	return sections[i], nil
}

// find returns the command that selector names. The selector leaves out "sudo" and "quorumail". It
// is either the rest of the command, or the first words of only one command. "..." stands for any
// words in between.
func (s section) find(selector string) (string, error) {
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(selector), ` \.\.\. `, "( .*)? ") + "( |$)")
	var found []string
	for _, command := range s.commands {
		short := strings.TrimPrefix(strings.TrimPrefix(command, "sudo "), "quorumail ")
		if short == selector {
			return command, nil
		}
		if pattern.MatchString(short) && !slices.Contains(found, command) {
			found = append(found, command)
		}
	}
	if len(found) != 1 {
		return "", fmt.Errorf("%s: %q selects %d of the commands %q", s.anchor, selector, len(found), s.commands)
	}
	return found[0], nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
