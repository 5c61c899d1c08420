package tidy

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strconv"
)

// handWritten matches a MIME field, an encoded word, or a message's field with its value and CRLF.
var handWritten = regexp.MustCompile(`(?im)^(MIME-Version|Content-(Type|Transfer-Encoding|Disposition)): |=\?utf-8\?|^(From|To|Cc|Subject|Message-ID|References): .*\r`)

// checkComposer enforces that only internal/compose writes MIME.
func checkComposer(f *goFile) (found []finding) {
	if f.test || under(f.dir, "internal/compose") {
		return nil
	}
	report := func(n ast.Node, what string) {
		found = append(found, f.finding("composer", n.Pos(), fmt.Sprintf("%q: write mail with internal/compose", what)))
	}
	for _, sel := range slices.Concat(f.uses("mime", "QEncoding", "BEncoding", "WordEncoder"), f.uses("mime/multipart", "NewWriter"), f.uses("mime/quotedprintable", "NewWriter")) {
		report(sel, sel.Sel.Name)
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		match := handWritten.FindString(literalText(n))
		if match != "" {
			report(n, match)
		}
		return match == ""
	})
	return found
}

// literalText joins the string literals of a concatenation.
func literalText(n ast.Node) (text string) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, _ = strconv.Unquote(n.Value) // a number has no text
	case *ast.BinaryExpr:
		text = literalText(n.X) + literalText(n.Y)
	}
	return text
}
