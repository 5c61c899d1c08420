package footer

import (
	"slices"
	"strings"

	"golang.org/x/net/html"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Template is a footer with placeholders such as {title}. Either form may be empty.
type Template struct{ Text, HTML string }

var placeholder = lazy.Regexp(`\{[A-Za-z_]+\}`)

// Fields returns the names of the placeholders.
func (t Template) Fields() (names []string) {
	for _, p := range placeholder().FindAllString(t.Text+"\n"+t.HTML, -1) {
		names = append(names, strings.Trim(p, "{}"))
	}
	return names
}

// Fill replaces the placeholders, and drops each line whose placeholders are all empty. A form that
// the template lacks is derived from the other. It returns the zero Footer if nothing is left.
func (t Template) Fill(values map[string]string) Footer {
	var text, markup strings.Builder
	for s := range strings.Lines(strings.ReplaceAll(t.Text, crlf, "\n")) {
		if filled, keep := fill(s, values, func(s string) string { return s }); keep {
			text.WriteString(filled)
		}
	}
	for _, l := range htmlLines(strings.ReplaceAll(t.HTML, crlf, "\n")) {
		filled, keep := fill(joinTokens(l), values, html.EscapeString)
		if !keep {
			filled, _ = fill(joinTokens(unpairedTags(l)), values, html.EscapeString)
		}
		markup.WriteString(filled)
	}
	return complete(Footer{Text: strings.Trim(text.String(), "\n"), HTML: strings.TrimSpace(markup.String())})
}

func complete(f Footer) Footer {
	visible := readHTML(f.HTML).lines
	switch hasText := strings.TrimSpace(f.Text) != ""; {
	case !hasText && len(visible) == 0:
		return Footer{}
	case !hasText:
		var lines []string
		for _, l := range readHTML(spellLinks(f.HTML)).lines {
			if !l.image {
				lines = append(lines, l.text)
			}
		}
		f.Text = strings.Join(lines, "\n")
	case len(visible) == 0:
		f.HTML = strings.ReplaceAll(html.EscapeString(f.Text), "\n", "<br>\n")
	}
	return f
}

// fill replaces the placeholders of a line. keep is false if it has some and all are empty.
func fill(s string, values map[string]string, escape func(string) string) (filled string, keep bool) {
	keep = !placeholder().MatchString(s)
	filled = placeholder().ReplaceAllStringFunc(s, func(p string) string {
		value := values[strings.Trim(p, "{}")]
		keep = keep || value != ""
		return escape(value)
	})
	return filled, keep
}

// token is a piece of HTML as it was written.
type token struct {
	kind      html.TokenType
	name, raw string
}

// htmlLines divides HTML where the reader sees a new line. It drops the tags of a whole document,
// because the result becomes a part of another one.
func htmlLines(s string) (lines [][]token) {
	var current []token
	z := html.NewTokenizer(strings.NewReader(s))
	for kind := z.Next(); kind != html.ErrorToken; kind = z.Next() {
		t := token{kind: kind, raw: string(z.Raw())}
		name, _ := z.TagName()
		t.name = string(name)
		block := slices.Contains(containers, t.name) || slices.Contains(lineBreakers, t.name)
		switch {
		case kind == html.DoctypeToken || slices.Contains([]string{"html", "head", "body", "meta"}, t.name):
		case t.name == "br" || block && kind == html.EndTagToken:
			lines, current = append(lines, append(current, t)), nil
		case block:
			lines, current = append(lines, current), []token{t}
		default:
			current = append(current, t)
		}
	}
	return append(lines, current)
}

// unpairedTags returns the tags that must stay when a line is dropped, because their elements
// extend to other lines.
func unpairedTags(tokens []token) (kept []token) {
	for _, t := range tokens {
		last := len(kept) - 1
		switch {
		case t.name == "br" || t.name == "img":
		case t.kind == html.EndTagToken && last >= 0 && kept[last].kind == html.StartTagToken && kept[last].name == t.name:
			kept = kept[:last]
		case t.kind == html.StartTagToken || t.kind == html.EndTagToken:
			kept = append(kept, t)
		}
	}
	return kept
}

func joinTokens(tokens []token) string {
	var b strings.Builder
	for _, t := range tokens {
		b.WriteString(t.raw)
	}
	return b.String()
}

// IsClosed reports whether what follows a piece of HTML is outside its tags, comments and containers.
func IsClosed(markup string) bool {
	const probe = "<hr id=end>"
	depth, last := 0, token{}
	for _, t := range slices.Concat(htmlLines(markup + probe)...) {
		if last = t; !slices.Contains(containers, t.name) {
			continue
		}
		if t.kind != html.EndTagToken {
			depth++
		} else if depth--; depth < 0 {
			return false
		}
	}
	return depth == 0 && last == token{html.StartTagToken, "hr", probe}
}
