package sieve

import (
	"strings"
	"unicode/utf8"

	"github.com/migadu/go-sieve/lexer"
	"github.com/migadu/go-sieve/parser"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// parse reads the grammar of RFC 5228 §8. ruleNames are the comments "# rule:[name]" by their lines.
func parse(source string) (commands []parser.Cmd, ruleNames map[int]string, fault *Error) {
	if len(source) > MaxScriptBytes {
		return nil, nil, errorAt(1, i18n.New("sieve.script-too-large", "the script is larger than %d KiB", MaxScriptBytes>>10))
	}
	source = lineFeeds.Replace(strings.TrimPrefix(source, "\uFEFF"))
	line := 0
	for text := range strings.Lines(source) {
		if line++; !utf8.ValidString(text) || strings.Contains(text, "\x00") {
			return nil, nil, errorAt(line, i18n.New("sieve.not-utf8", "the script is not valid UTF-8 text"))
		}
	}
	if source, ruleNames, fault = prepare(source + "\n"); fault != nil {
		return nil, nil, fault
	}
	tokens, err := lexer.Lex(strings.NewReader(source+"    "), nil) // it looks four bytes ahead at a "t"
	if err != nil {
		return nil, nil, errorAt(1, i18n.Literal(err.Error()))
	}
	stream := lexer.NewStream(tokens)
	commands, err = parser.Parse(stream, &parser.Options{MaxBlockNesting: maxNesting, MaxTestNesting: maxNesting})
	last := stream.Last()
	if last != nil {
		line, _ = last.LineCol()
	}
	switch {
	case err != nil:
		return nil, nil, errorAt(line, grammarReason(err))
	case last != nil: // the parser takes it for the end, and would drop all rules behind it
		return nil, nil, errorAt(line, i18n.New("sieve.unmatched-brace", `"}" without a matching "{"`))
	}
	return commands, ruleNames, nil
}

// grammarReason puts an error of the library's parser into plain words. The parser
// composes its errors from phrases, so these are translated one by one.
func grammarReason(err error) i18n.Message {
	text := parserValue().ReplaceAllString(parserPrefix().ReplaceAllString(err.Error(), ""), "$1()")
	text = plainWords.Replace(text)
	var parts []i18n.Message
	end := 0
	for _, at := range parserPhrase().FindAllStringIndex(text, -1) {
		parts, end = append(parts, i18n.Literal(text[end:at[0]]), term(text[at[0]:at[1]])), at[1]
	}
	return i18n.Join("", append(parts, i18n.Literal(text[end:]))...)
}

var (
	parserValue  = lazy.Regexp(`(?s)(String|Number)\(.*`)
	lineFeeds    = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	parserPrefix = lazy.Regexp(`^(\d+:\d+: )?(reading (command|arguments): )?`)
	parserPhrase = lazy.Regexp(`\b((block )?nesting limit exceeded|in a (test|string) list|unexpected token|the end of the (script|list)|list end|` +
		`expected|got|or|is out of range|a command|a name|semicolon|comma|block|string|number)\b`)
	plainWords = strings.NewReplacer(
		"semicolon or arguments or block.", `";" or "{",`, "semicolon or arguments or block", `";" or "{"`, "an identifier or closing brace", "a command",
		"a closing brace", `"}"`, "closing brace", "the end of the list", "identifier", "a name", "EOF", "the end of the script", "reading ", "in a ",
		"BlockStart()", `"{"`, "BlockEnd()", `"}"`, "TestListStart()", `"("`, "TestListEnd()", `")"`, "ListStart()", `"["`, "ListEnd()", `"]"`,
		"Comma()", `","`, "Semicolon()", `";"`, "Colon()", `":"`, "String()", "string", "Number()", "number")

	// notable finds strings, comments, and what the lexer would refuse. The first group of each that needs an end is empty if it has none.
	notable = lazy.Regexp(`"(?s:[^"\\]|\\.)*("|\z)|/\*(?s:.*?)(\*/|\z)|(?i:\btext:)[ \t]*(?:#.*)?\n(?:.*\n)*?(\.\n|\z)|#.*` +
		`|(?i:\btext:)|\b\d{19,}|\b_|[^\w \t\n\[\]{}(),:;]`)
	unclosed = []i18n.Message{
		i18n.New("sieve.unclosed-string", "this string has no closing quote"),
		i18n.New("sieve.unclosed-comment", `this comment has no closing "*/"`),
		i18n.New("sieve.unclosed-text", `this text block does not end with a line containing only "."`),
	}
	ruleComment = lazy.Regexp(`^#\s*rule:\[(.{1,200})\]`)
)

// prepare makes up for two things in the library's lexer: its errors have no line, and it misreads a "text:" that is empty or begins with a dot. Such
// texts become quoted strings of as many lines.
func prepare(source string) (prepared string, ruleNames map[int]string, fault *Error) {
	var out strings.Builder
	ruleNames = map[int]string{}
	for line := 1; ; {
		at := notable().FindStringSubmatchIndex(source)
		if at == nil {
			return out.String() + source, ruleNames, nil
		}
		before, found := source[:at[0]], source[at[0]:at[1]]
		line += strings.Count(before, "\n")
		for i, what := range unclosed {
			if at[2*i+2] == len(source) {
				return "", nil, errorAt(line, what)
			}
		}
		switch {
		case at[6] >= 0:
			text := found[strings.IndexByte(found, '\n') : len(found)-len(".\n")]
			found = Quote(strings.ReplaceAll(text, "\n..", "\n.")[1:]) + "\n\n" // RFC 5228 §2.4.2
		case found[0] == '#':
			if name := ruleComment().FindStringSubmatch(found); name != nil {
				ruleNames[line] = oneLine(name[1])
			}
		case strings.EqualFold(found, "text:"):
			return "", nil, errorAt(line, i18n.New("sieve.text-start", `the text must begin on the line after "text:"`))
		case at[2] < 0 && at[4] < 0:
			return "", nil, errorAt(line, i18n.New("sieve.unexpected-text", "unexpected %.30q", found))
		}
		out.WriteString(before + found)
		line += strings.Count(found, "\n")
		source = source[at[1]:]
	}
}
