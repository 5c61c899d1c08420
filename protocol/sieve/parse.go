package sieve

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/migadu/go-sieve/lexer"
	"github.com/migadu/go-sieve/parser"
)

// parse reads the grammar of RFC 5228 §8. ruleNames are the comments "# rule:[name]" by their lines.
func parse(source string) (commands []parser.Cmd, ruleNames map[int]string, fault *Error) {
	if len(source) > MaxScriptBytes {
		return nil, nil, errorAt(1, "the script is larger than %d KiB", MaxScriptBytes>>10)
	}
	source = lineFeeds.Replace(strings.TrimPrefix(source, "\uFEFF"))
	line := 0
	for text := range strings.Lines(source) {
		if line++; !utf8.ValidString(text) || strings.Contains(text, "\x00") {
			return nil, nil, errorAt(line, "this is not text in UTF-8")
		}
	}
	if source, ruleNames, fault = prepare(source + "\n"); fault != nil {
		return nil, nil, fault
	}
	tokens, err := lexer.Lex(strings.NewReader(source+"    "), nil) // it looks four bytes ahead at a "t"
	if err != nil {
		return nil, nil, errorAt(1, "%v", err)
	}
	stream := lexer.NewStream(tokens)
	commands, err = parser.Parse(stream, &parser.Options{MaxBlockNesting: maxNesting, MaxTestNesting: maxNesting})
	last := stream.Last()
	if last != nil {
		line, _ = last.LineCol()
	}
	switch {
	case err != nil:
		return nil, nil, errorAt(line, "%s", grammarReason(err))
	case last != nil: // the parser takes it for the end, and would drop all rules behind it
		return nil, nil, errorAt(line, `this "}" closes no block`)
	}
	return commands, ruleNames, nil
}

// grammarReason puts an error of the library's parser into plain words.
func grammarReason(err error) Reason {
	text := parserValue.ReplaceAllString(parserPrefix.ReplaceAllString(err.Error(), ""), "$1()")
	text = plainWords.Replace(text)
	return Reason{text, grammarInVietnamese.Replace(text)}
}

var (
	parserValue  = regexp.MustCompile(`(?s)(String|Number)\(.*`)
	lineFeeds    = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	parserPrefix = regexp.MustCompile(`^(\d+:\d+: )?(reading (command|arguments): )?`)
	plainWords   = strings.NewReplacer(
		"semicolon or arguments or block.", `";" or "{",`, "semicolon or arguments or block", `";" or "{"`, "an identifier or closing brace", "a command",
		"a closing brace", `"}"`, "closing brace", "the end of the list", "identifier", "a name", "EOF", "the end of the script", "reading ", "in a ",
		"BlockStart()", `"{"`, "BlockEnd()", `"}"`, "TestListStart()", `"("`, "TestListEnd()", `")"`, "ListStart()", `"["`, "ListEnd()", `"]"`,
		"Comma()", `","`, "Semicolon()", `";"`, "Colon()", `":"`, "String()", "string", "Number()", "number")

	// notable finds strings, comments, and what the lexer would refuse. The first group of each that needs an end is empty if it has none.
	notable = regexp.MustCompile(`"(?s:[^"\\]|\\.)*("|\z)|/\*(?s:.*?)(\*/|\z)|(?i:\btext:)[ \t]*(?:#.*)?\n(?:.*\n)*?(\.\n|\z)|#.*` +
		`|(?i:\btext:)|\b\d{19,}|\b_|[^\w \t\n\[\]{}(),:;]`)
	unclosed = []Reason{term(`this string has no closing quote`), term(`this comment has no closing "*/"`),
		term(`this text has no line with a single "." at its end`)}
	ruleComment = regexp.MustCompile(`^#\s*rule:\[(.{1,200})\]`)
)

// prepare makes up for two things in the library's lexer: its errors have no line, and it misreads a "text:" that is empty or begins with a dot. Such
// texts become quoted strings of as many lines.
func prepare(source string) (prepared string, ruleNames map[int]string, fault *Error) {
	var out strings.Builder
	ruleNames = map[int]string{}
	for line := 1; ; {
		at := notable.FindStringSubmatchIndex(source)
		if at == nil {
			return out.String() + source, ruleNames, nil
		}
		before, found := source[:at[0]], source[at[0]:at[1]]
		line += strings.Count(before, "\n")
		for i, what := range unclosed {
			if at[2*i+2] == len(source) {
				return "", nil, errorAt(line, "%s", what)
			}
		}
		switch {
		case at[6] >= 0:
			text := found[strings.IndexByte(found, '\n') : len(found)-len(".\n")]
			found = Quote(strings.ReplaceAll(text, "\n..", "\n.")[1:]) + "\n\n" // RFC 5228 §2.4.2
		case found[0] == '#':
			if name := ruleComment.FindStringSubmatch(found); name != nil {
				ruleNames[line] = oneLine(name[1])
			}
		case strings.EqualFold(found, "text:"):
			return "", nil, errorAt(line, `a text begins in the line after "text:"`)
		case at[2] < 0 && at[4] < 0:
			return "", nil, errorAt(line, "unexpected %.30q", found)
		}
		out.WriteString(before + found)
		line += strings.Count(found, "\n")
		source = source[at[1]:]
	}
}
