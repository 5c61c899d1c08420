package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// documented finds the commands in a document: whole lines of code, and code within text.
var documented = regexp.MustCompile("(?m)^    (?:\\$ |sudo )?(quorumail .*)$|`(?:sudo )?(quorumail [^`]*)`")

// TestDocumentedCommandsExist: what README and docs/ say to type is understood by the program, with its flags and its number of arguments.
func TestDocumentedCommandsExist(t *testing.T) {
	paths, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no documents: %v", err)
	}
	count := 0
	for _, path := range append(paths, "../../README.md") {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range documented.FindAllStringSubmatch(string(raw), -1) {
			line := m[1] + m[2]
			count++
			err := understood(rootCommand(), words(line)[1:])
			if err != nil && m[2] != "" {
				_, rest, _ := rootCommand().Find(words(line)[1:])
				if len(rest) == 0 {
					err = nil // text that names a command alone
				}
			}
			if err != nil {
				t.Errorf("%s: %s: %v", filepath.Base(path), line, err)
			}
		}
	}
	if count < 50 {
		t.Errorf("only %d commands were found", count)
	}
}

func TestUnderstoodRefusesWhatIsNot(t *testing.T) {
	for _, line := range []string{"quorumail queue lost", "quorumail stats", "quorumail status --jsn", "quorumail backup", "quorumail account add a b"} {
		if understood(rootCommand(), words(line)[1:]) == nil {
			t.Errorf("%s is taken for a command", line)
		}
	}
}

// understood tells whether a command line could be carried out, without doing so.
func understood(root *cobra.Command, args []string) error {
	cmd, rest, err := root.Find(args)
	if err != nil {
		return err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		if errors.Is(err, pflag.ErrHelp) {
			return nil
		}
		return err
	}
	rest = cmd.Flags().Args()
	if cmd.HasAvailableSubCommands() && !strings.Contains(cmd.Use, " ") && len(rest) > 0 {
		return errors.New("there is no such command")
	}
	return cmd.ValidateArgs(rest)
}

// words splits a line as a shell does, up to a comment, a redirection or another command.
func words(line string) (out []string) {
	word, quote, begun := "", rune(0), false
	for _, r := range line + " " {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word += string(r)
		case r == '"' || r == '\'':
			quote, begun = r, true
		case r == ' ' && begun:
			out = append(out, word)
			word, begun = "", false
		case r == ' ':
		case !begun && strings.ContainsRune("#<>&|;", r):
			return out
		default:
			word, begun = word+string(r), true
		}
	}
	return out
}

func TestHelpExamplesAreValidCommands(t *testing.T) {
	eachCommand(rootCommand(), func(c *cobra.Command) {
		for line := range strings.Lines(c.Example) {
			_, args, _ := strings.Cut(strings.TrimSpace(line), "quorumail ")
			if err := understood(rootCommand(), words(args)); err != nil {
				t.Errorf("example of %s: quorumail %s: %v", c.CommandPath(), args, err)
			}
		}
	})
}
