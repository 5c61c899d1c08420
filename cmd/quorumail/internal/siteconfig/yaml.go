package siteconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// MaxBytes is the size limit of a file.
const MaxBytes = 16 << 20

// maxDepth ends the expansion of an anchor that contains itself.
const maxDepth = 32

// decode returns the root node of the file's only document, with YAML aliases expanded.
func decode(raw []byte) (*yaml.Node, error) {
	if len(raw) > MaxBytes {
		return nil, fmt.Errorf("the file is larger than %s", store.FormatSize(MaxBytes))
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	// Most prefixes of a YAML file are valid YAML, so only a marker can reveal truncation.
	if bytes.Contains(text, []byte(firstLine)) && !bytes.Contains(text, []byte(lastLine)) {
		return nil, fmt.Errorf("the file seems to be truncated; if it is complete, end it with the line %q", lastLine)
	}
	var root *yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, errors.New(`the file is empty; start from the output of "quorumail export-config"`)
		case errors.Is(err, io.EOF):
			return root, expandAliases(root, 0, new(2*MaxBytes))
		case err != nil:
			return nil, syntaxError(text, err)
		case isNull(document.Content[0]):
		case root != nil:
			return nil, Problems{{document.Line, `a second YAML document starts here: remove the "---"`}}
		default:
			root = document.Content[0]
		}
	}
}

var linePrefix = lazy.Regexp(`^yaml: (line \d+: )?`)

// syntaxError locates a parser error. The parser itself names the start of the enclosing section, or
// no line at all, so this searches for the first line at which the same error occurs.
func syntaxError(text []byte, err error) Problems {
	lines := slices.Collect(bytes.Lines(text))
	line := sort.Search(len(lines), func(n int) bool {
		return firstError(bytes.Join(lines[:n], nil)).Error() == err.Error()
	})
	return Problems{{line, "invalid YAML: " + linePrefix().ReplaceAllString(err.Error(), "") +
		` (check the indentation, use spaces rather than tabs or no-break spaces, and quote values that start with * or @ or contain ": ")`}}
}

// firstError returns the first syntax error in text, or else io.EOF.
func firstError(text []byte) (err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); err == nil; {
		err = decoder.Decode(new(yaml.Node))
	}
	return err
}

// expandAliases replaces aliases by their anchors' nodes, and bounds the size of the result.
func expandAliases(n *yaml.Node, depth int, budgetBytes *int) error {
	if *budgetBytes -= 4 + len(n.Value); *budgetBytes < 0 || depth > maxDepth {
		return Problems{{n.Line, "the YAML is nested too deeply, or its anchors expand to too much data"}}
	}
	if n.Style&yaml.TaggedStyle != 0 && n.Tag != "!!str" {
		return Problems{{n.Line, fmt.Sprintf("the YAML tag %s is not supported: quote a value that starts with !", n.Tag)}}
	}
	for i, child := range n.Content {
		n.Content[i] = cmp.Or(child.Alias, child)
		if err := expandAliases(n.Content[i], depth+1, budgetBytes); err != nil {
			return err
		}
	}
	return nil
}

func isNull(n *yaml.Node) bool { return n.Tag == "!!null" }

// items returns the entries of a list, or else the node itself.
func items(n *yaml.Node) []*yaml.Node {
	if n.Kind == yaml.SequenceNode {
		return n.Content
	}
	return []*yaml.Node{n}
}

type pair struct {
	key   string // in lower case
	line  int
	value *yaml.Node
}

// pairs returns the entries of a mapping, including those that "<<" merges into it.
func (f *File) pairs(n *yaml.Node, what string) (list []pair) {
	if n.Kind != yaml.MappingNode {
		f.problems.add(n.Line, `%s must consist of "key: value" lines`, what)
		return nil
	}
	var merged []pair
	seen := map[string]int{}
	for entry := range slices.Chunk(n.Content, 2) {
		p := pair{strings.ToLower(strings.TrimSpace(entry[0].Value)), entry[0].Line, entry[1]}
		switch {
		case p.key == "<<":
			for _, source := range items(p.value) {
				merged = append(merged, f.pairs(source, "a merged anchor")...)
			}
		case seen[p.key] != 0:
			f.problems.add(p.line, "duplicate key %q: it is also on line %d", p.key, seen[p.key])
		default:
			list, seen[p.key] = append(list, p), p.line
		}
	}
	for _, p := range merged {
		if seen[p.key] == 0 {
			list, seen[p.key] = append(list, p), p.line
		}
	}
	return list
}

// scalar returns a value as it was written, so that YAML's types never turn "no" or "007" into
// something else.
func (f *File) scalar(n *yaml.Node, name string) (text string, ok bool) {
	switch {
	case isNull(n):
		f.problems.add(n.Line, `%s has no value: give one, or write "" for empty text and [] for an empty list`, name)
	case n.Kind != yaml.ScalarNode:
		f.problems.add(n.Line, `%s: expected a single value (quote it if it contains ": " or brackets)`, name)
	default:
		return strings.TrimSpace(n.Value), true
	}
	return "", false
}
