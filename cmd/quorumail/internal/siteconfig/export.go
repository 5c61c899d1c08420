package siteconfig

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store"
)

// An export starts and ends with these comments, so that Parse can detect truncation.
const (
	firstLine = "# Quorumail configuration export."
	lastLine  = "# End of export."
)

// Export returns the site as a YAML file. Equal configurations give equal bytes.
func (s *Site) Export() ([]byte, error) {
	out := bytes.NewBufferString(firstLine + " Apply it with: quorumail apply FILE\n" +
		"# Keep the last line, which shows that the file is complete.\n")
	encoder := yaml.NewEncoder(out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(s.document()), encoder.Close()); err != nil {
		return nil, fmt.Errorf("write YAML: %w", err)
	}
	out.WriteString(lastLine + "\n")
	return out.Bytes(), nil
}

// MarshalJSON returns the content of Export as JSON, which Parse also reads.
func (s *Site) MarshalJSON() ([]byte, error) {
	var content map[string]any
	if err := s.document().Decode(&content); err != nil {
		return nil, err
	}
	return json.Marshal(content)
}

// Omissions describes what the exported sections leave out.
func (s *Site) Omissions() (notes []string) {
	owned, pending := map[string]int{}, 0
	for _, o := range s.of(kinds...) {
		if o.onOldServer {
			pending++
		}
		for _, f := range o.kind.fields {
			if f.described.Secret {
				notes = append(notes, fmt.Sprintf("the %s and other secrets of %s", f.described.Label, o))
			}
		}
		if r := o.kind.resource; r != nil && r.Check != nil && o.omitted == "" {
			if err := r.Check(o.request(allFields)); err != nil {
				notes = append(notes, fmt.Sprintf("what another cluster needs to create %s: %s", o, store.ErrorText(err)))
			}
		}
		switch {
		case o.holds != nil && o.text("description") != "":
			notes = append(notes, "the description of "+o.String())
		case o.holds != nil:
		case o.omitted != "":
			notes = append(notes, o.String()+", because "+o.omitted)
		case o.owner != "":
			owned[o.owner]++
		case o.isSecret():
			notes = append(notes, o.String()+", which seems to contain a key or password")
		case o.kind == routes && o.text("user") != "":
			notes = append(notes, "the password of "+o.String())
		case o.legacy:
			notes = append(notes, "the legacy text matching of "+o.String())
		case len(o.folderMembers) > 0:
			notes = append(notes, fmt.Sprintf("the folder rights of %s in %s", strings.Join(o.folderMembers, ", "), o))
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(owned)) {
		notes = append(notes, fmt.Sprintf("addresses managed by %s (%d)", owner, owned[owner]))
	}
	if pending > 0 {
		notes = append(notes, fmt.Sprintf(`which accounts still get their mail on the old server (%d); see "quorumail route pending"`, pending))
	}
	return notes
}

func (s *Site) document() *yaml.Node {
	root := &yaml.Node{Kind: yaml.MappingNode}
	appendPair(root, "version", scalarNode(formatVersion))
	for _, k := range kinds {
		if (s.caller.Site || !k.siteOnly) && (k.resource == nil || s.has(k)) {
			appendPair(root, k.section, s.sectionNode(k))
		}
	}
	return root
}

func (s *Site) sectionNode(k *kind) *yaml.Node {
	list := slices.DeleteFunc(s.of(k), func(o *object) bool { return o.owner != "" || o.isSecret() || o.omitted != "" })
	if k != rules {
		slices.SortFunc(list, func(a, b *object) int { return strings.Compare(a.key, b.key) })
	}
	if k == settings {
		n := &yaml.Node{Kind: yaml.MappingNode}
		for _, o := range list {
			appendPair(n, o.key, scalarNode(o.text("value")))
		}
		return n
	}
	n := &yaml.Node{Kind: yaml.SequenceNode}
	for _, o := range list {
		entry := &yaml.Node{Kind: yaml.MappingNode}
		appendPair(entry, k.key.name, scalarNode(o.subject()))
		for _, f := range k.fields {
			if f.required || len(o.list(f.name)) > 0 {
				appendPair(entry, f.name, o.fieldNode(f))
			}
		}
		n.Content = append(n.Content, entry)
	}
	return n
}

func (o *object) fieldNode(f field) *yaml.Node {
	if f.shape == scalar || o.kind == rules && len(o.list(f.name)) == 1 {
		return scalarNode(o.text(f.name))
	}
	n := &yaml.Node{Kind: yaml.SequenceNode}
	for _, value := range o.list(f.name) {
		if f.shape == mapping {
			n.Kind = yaml.MappingNode
			key, rest := splitMember(value)
			appendPair(n, key, scalarNode(rest))
		} else {
			n.Content = append(n.Content, scalarNode(value))
		}
	}
	return n
}

func appendPair(n *yaml.Node, key string, value *yaml.Node) {
	n.Content = append(n.Content, scalarNode(key), value)
}

var (
	// unquoted matches the values that every YAML tool writes back unchanged without quotes.
	unquoted = lazy.Regexp(`^(true|0|[1-9][0-9]{0,14})$`)
	// ambiguous matches text that YAML 1.1 tools, such as Ansible, would take for another type.
	ambiguous = lazy.Regexp(`(?i)^(y|n|yes|no|on|off|=|<<|[0-9]+:[0-9:]+)$`)
)

func scalarNode(value string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: value}
	if !unquoted().MatchString(value) {
		n.Tag = "!!str"
	}
	if ambiguous().MatchString(value) || value != strings.TrimSpace(value) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}
