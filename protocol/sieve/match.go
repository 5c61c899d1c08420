package sieve

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// RFC 5228 §2.7, RFC 5231
var (
	keyList       = parameter{name: "the keys", takes: aList}
	validRelation = oneOf("gt", "ge", "lt", "le", "eq", "ne")
	matchTags     = []parameter{
		{name: ":comparator", takes: aString, literal: true, valid: oneOf(string(octet), string(asciiCasemap), string(asciiNumeric), string(unicodeCasemap))},
		{name: ":is", group: "match"}, {name: ":contains", group: "match"}, {name: ":matches", group: "match"},
		{name: ":regex", group: "match", needs: "regex"},
		{name: ":value", group: "match", needs: "relational", takes: aString, literal: true, valid: validRelation},
		{name: ":count", group: "match", needs: "relational", takes: aString, literal: true, valid: validRelation},
	}
)

func (c *compiler) checkMatch(n *node) error {
	if err := c.need("comparator-" + string(comparatorOf(n))); err != nil {
		return err
	}
	if comparatorOf(n) == asciiNumeric && (n.has(":contains") || n.has(":matches") || n.has(":regex")) {
		return i18n.Errorf(nil, "sieve.incompatible-match", "%s does not work with %s", n.chosen("match"), asciiNumeric)
	}
	if n.has(":regex") {
		return c.checkRegexes(n.list("the keys"))
	}
	return nil
}

// match tells whether any of the texts matches any key of a test.
func (r *run) match(n *node, texts ...string) bool {
	if n.has(":count") {
		return r.matchCount(n, len(texts))
	}
	return r.matchValues(n, r.values(n, texts), n.list("the keys"))
}

// matchCountingFull is match for the tests in which an empty text does not count.
func (r *run) matchCountingFull(n *node, texts ...string) bool {
	if n.has(":count") {
		texts = slices.DeleteFunc(slices.Clone(texts), func(s string) bool { return s == "" })
	}
	return r.match(n, texts...)
}

// RFC 5231 §4.2
func (r *run) matchCount(n *node, count int) bool {
	return r.matchValues(n, r.values(n, []string{strconv.Itoa(count)}), n.list("the keys"))
}

func (r *run) values(n *node, texts []string) (values []*value) {
	for _, s := range texts {
		if !r.spendOn(s) {
			return nil
		}
		values = append(values, comparatorOf(n).value(s))
	}
	return values
}

// matchValues finds the first value that matches a key, and leaves the match variables of that. It goes key by key, and so holds one regular expression
// at a time.
func (r *run) matchValues(n *node, values []*value, keys []string) (found bool) {
	for _, key := range keys {
		if len(values) == 0 || !r.spendOn(key) {
			break
		}
		matches := r.matcher(n, key)
		if i := slices.IndexFunc(values, func(v *value) bool { return r.spend(1, workPerString) && matches(v) }); i >= 0 {
			found, values = true, values[:i]
		}
	}
	return found
}

func (r *run) matcher(n *node, text string) func(*value) bool {
	c := comparatorOf(n)
	key := c.value(text)
	switch n.chosen("match") {
	case ":contains":
		return func(v *value) bool { return r.index(v.folded, key.folded) >= 0 }
	case ":matches":
		return r.globMatcher(c, key.folded)
	case ":regex":
		return r.regexMatcher(c, key.text)
	}
	relation := strings.ToLower(n.text("match"))
	work := 1
	if c == unicodeCasemap { // it decomposes both
		work = workPerByte
	}
	return func(v *value) bool {
		return r.spend(len(v.text)+len(key.text), work) && related(relation, c.compare(v, key))
	}
}

// index is strings.Index, paid for. A long key costs more, as there are texts in which it nearly stands everywhere.
func (r *run) index(text, key string) int {
	const window = 64 << 10
	for start := 0; start+len(key) <= len(text) && r.err == nil; start += window {
		piece := text[start:min(len(text), start+window+len(key))]
		if i := strings.Index(piece, key); i >= 0 {
			r.spend(i/2+1, 1+len(key)/32)
			return start + i
		}
		r.spend(len(piece)/2, 1+len(key)/32)
	}
	return -1
}

func related(relation string, order int) bool {
	switch relation {
	case "gt":
		return order > 0
	case "ge":
		return order >= 0
	case "lt":
		return order < 0
	case "le":
		return order <= 0
	case "ne":
		return order != 0
	}
	return order == 0
}
