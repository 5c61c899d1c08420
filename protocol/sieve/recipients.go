package sieve

import (
	"slices"
	"strings"
)

// maxExpansions bounds the texts that Recipients derives from one destination.
const maxExpansions = 256

// Recipients returns every address to which the script's redirect and notify commands can send.
// A variable that the script only sets to constants is replaced by each of them. Any other part
// that is known only when the script runs is written as "*".
func (s *Script) Recipients() (list []string) {
	known := constants{}
	known.collect(s.commands)
	for _, destination := range s.destinations {
		for _, text := range known.expand(destination) {
			list = append(list, recipientsOf(text)...)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// constants maps a variable's name to the values that a script assigns to it.
type constants map[string][]string

func (c constants) collect(nodes []*node) {
	for _, n := range nodes {
		value := "*"
		if n.def == setCommand && n.fault == nil && !reference().MatchString(n.text("the value")) {
			value = modified(n, n.text("the value"))
		}
		// "the names" are those of the command global: other scripts can assign to them.
		for _, name := range slices.Concat(n.list("the variable"), n.list("the names")) {
			name = strings.ToLower(name)
			c[name] = append(c[name], value)
		}
		c.collect(n.block)
	}
}

// values includes the empty string, because a variable can be read before it is set.
func (c constants) values(name string) []string {
	name = strings.ToLower(name)
	if !identifier().MatchString(name) || len(c[name]) >= maxExpansions { // such as a match variable
		return []string{"*"}
	}
	return append([]string{""}, c[name]...)
}

func (c constants) expand(destination string) []string {
	texts, end := []string{""}, 0
	for _, at := range reference().FindAllStringIndex(destination, -1) {
		values := c.values(destination[at[0]+2 : at[1]-1])
		var longer []string
		for _, text := range texts {
			for _, value := range values {
				if longer = append(longer, text+destination[end:at[0]]+value); len(longer) > maxExpansions || len(text) > maxValueBytes {
					return []string{reference().ReplaceAllString(destination, "*")}
				}
			}
		}
		texts, end = longer, at[1]
	}
	for i := range texts {
		texts[i] += destination[end:]
	}
	return texts
}

// recipientsOf reads an address or a mailto URI, either of which may contain "*".
func recipientsOf(text string) []string {
	if notice, err := parseMailto(text); err == nil {
		return append(notice.To, notice.Cc...)
	}
	if address, err := parseAddress(text); err == nil {
		return []string{address}
	}
	switch {
	case !strings.Contains(text, "*"):
		return nil // the command fails
	case strings.ContainsAny(text, `:<>()" `):
		return []string{"*"}
	}
	return []string{text}
}
