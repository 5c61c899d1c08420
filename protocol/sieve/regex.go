package sieve

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
)

// regexMatcher matches as draft-ietf-sieve-regex says. Expressions are compiled for each message: a Script that kept them could hold hundreds of megabytes.
func (r *run) regexMatcher(c comparator, key string) func(*value) bool {
	re, weight, err := r.compileRegex(c, key)
	if err != nil {
		r.fail(i18n.FromError(err))
	}
	return func(v *value) bool {
		text := clip(v.text, maxRegexTextBytes)
		if !r.spend(len(text)+1, weight*workPerRegexState) || !re.MatchString(text) {
			return false
		}
		if r.spend(len(text)+1, weight*(workPerRegexState+re.NumSubexp())) {
			r.matched = re.FindStringSubmatch(text)
		}
		return true
	}
}

func (r *run) compileRegex(c comparator, key string) (re *regexp.Regexp, weight int, err error) {
	if !r.spend(1, regexParseWork(key)) {
		return nil, 0, r.err
	}
	if weight, err = weighRegex(key); err != nil {
		return nil, 0, err
	}
	r.spend(weight, workPerScriptByte)
	flags := "(?si)"
	if c == octet {
		flags = "(?s)"
	}
	if re, err = regexp.Compile(flags + key); err == nil {
		re.Longest() // as POSIX has it
	}
	return re, weight, err
}

func (c *compiler) checkRegexes(keys []string) error {
	for _, key := range keys {
		if c.script.work += int64(regexParseWork(key)); c.script.work <= maxWork && !c.varies(key) {
			if _, err := weighRegex(key); err != nil {
				return err
			}
		}
	}
	return nil
}

// regexParseWork is what it may take just to read an expression. A range is gone through letter by letter for their other cases, and "\pL" is a large table.
func regexParseWork(key string) int {
	const lastCased = 0x1FFFF
	key = clip(key, maxRegexBytes)
	work := len(key)*workPerScriptByte + (strings.Count(key, `\p`)+strings.Count(key, `\P`))*1_000_000
	for _, after := range strings.Split(key, "-")[1:] {
		last, _ := utf8.DecodeRuneInString(after)
		if strings.HasPrefix(after, `\x{`) {
			last = lastCased
		}
		if after != "" {
			work = min(work+int(min(last, lastCased))*workPerString, maxWork)
		}
	}
	return work
}

// weighRegex checks an expression, and says about how many states it has once its repeats are written out.
func weighRegex(key string) (int, error) {
	if len(key) > maxRegexBytes {
		return 0, i18n.Errorf(nil, "sieve.regex-too-long", "a regular expression is longer than %d bytes", maxRegexBytes)
	}
	tree, err := syntax.Parse(key, syntax.Perl)
	if wrong, ok := errors.AsType[*syntax.Error](err); ok {
		return 0, i18n.Errorf(nil, "sieve.invalid-regex", "invalid regular expression at %.100q: %s", wrong.Expr, term(wrong.Code))
	} else if err != nil {
		return 0, err
	}
	weight := states(tree)
	if weight > maxRegexWeight || tree.MaxCap() > maxRegexGroups {
		return 0, i18n.Errorf(nil, "sieve.regex-too-complex", "the regular expression %.100q has too many repetitions, or more than %d groups", key, maxRegexGroups)
	}
	return weight, nil
}

func states(tree *syntax.Regexp) int {
	count := 1 + len(tree.Rune)
	if tree.Op == syntax.OpCharClass {
		count = 2 + len(tree.Rune)/16
	}
	for _, sub := range tree.Sub {
		count += states(sub)
	}
	if tree.Op == syntax.OpRepeat {
		count *= max(1, tree.Min, tree.Max)
	}
	return count
}
