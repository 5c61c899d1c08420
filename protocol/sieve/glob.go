package sieve

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// globPiece is "*", "?", or what stands between them.
type globPiece struct {
	wildcard byte
	literal  string
}

type span struct{ start, end int }

// parseGlob reads a key of :matches (RFC 5228 §2.7.1).
func parseGlob(key string) (pieces []globPiece) {
	for i := 0; i < len(key); {
		var literal []byte
		for ; i < len(key) && key[i] != '*' && key[i] != '?'; i++ {
			if key[i] == '\\' && i+1 < len(key) {
				i++
			}
			literal = append(literal, key[i])
		}
		if literal != nil {
			pieces = append(pieces, globPiece{literal: string(literal)})
		} else {
			pieces = append(pieces, globPiece{wildcard: key[i]})
			i++
		}
	}
	return pieces
}

func (r *run) globMatcher(c comparator, key string) func(*value) bool {
	if len(key) > maxFieldBytes {
		r.fail(i18n.New("sieve.pattern-too-long", "a pattern is longer than %d KiB", maxFieldBytes>>10))
		key = ""
	}
	pieces := parseGlob(key)
	return func(v *value) bool {
		wild, ok := r.glob(c, pieces, v.folded)
		if ok && r.spend(len(v.text), workPerByte/4) {
			r.matched = append([]string{v.text}, c.unfolded(v, wild)...)
		}
		return ok
	}
}

// glob returns what each wildcard stands for: as little as it can, from the left (RFC 5229 §3.2). Only the last star ever needs to take more, so the work
// does not grow with the power of their number.
func (r *run) glob(c comparator, pieces []globPiece, text string) (wild []span, ok bool) {
	next, at := 0, 0         // in pieces, in text
	afterStar, star := 0, -1 // in pieces, in wild
	for r.spend(1, workPerByte) {
		var p globPiece
		if next < len(pieces) {
			p = pieces[next]
		} else if at == len(text) {
			return wild, true
		}
		next++
		switch {
		case p.wildcard == '*' && next == len(pieces):
			return append(wild, span{at, len(text)}), true
		case p.wildcard == '*':
			afterStar, star = next, len(wild)
			wild = append(wild, span{at, at})
		case p.wildcard == '?' && at < len(text):
			end := at + c.characterBytes(text[at:])
			wild, at = append(wild, span{at, end}), end
		case p.literal != "" && r.spend(len(p.literal)/16, 1) && strings.HasPrefix(text[at:], p.literal):
			at += len(p.literal)
		case star < 0 || wild[star].end == len(text):
			return nil, false
		default:
			at = wild[star].end + c.characterBytes(text[wild[star].end:])
			skip := r.index(text[at:], pieces[afterStar].literal)
			if skip < 0 {
				return nil, false
			}
			next, at, wild = afterStar, at+skip, wild[:star+1]
			wild[star].end = at
		}
	}
	return nil, false
}
