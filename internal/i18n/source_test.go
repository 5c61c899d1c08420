package i18n

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "add the current formats of Stored calls to stored/")

// computedTopics use ByCode. Their owners test them.
var computedTopics = []string{"setting", "sieve-term"}

var validCode = regexp.MustCompile(`^[a-z0-9-]+(\.[a-z0-9-]+)+$`)

// call is one place in the source that creates a message.
type call struct {
	pos, format string
	stored      bool
}

// callsByCode finds all calls of this package in the product's source.
func callsByCode(t *testing.T) map[string]call {
	calls := map[string]call{}
	fset := token.NewFileSet()
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err == nil && slices.Contains([]string{".git", "node_modules", "testdata"}, d.Name()) && d.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte("i18n.")) {
			return err
		}
		file, err := parser.ParseFile(fset, path, source, parser.SkipObjectResolution)
		for n := range ast.Preorder(file) {
			if c, ok := n.(*ast.CallExpr); ok {
				addCall(t, calls, strings.TrimPrefix(fset.Position(c.Pos()).String(), "../../"), c)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return calls
}

func addCall(t *testing.T, calls map[string]call, pos string, c *ast.CallExpr) {
	sel, ok := c.Fun.(*ast.SelectorExpr)
	if !ok || fmt.Sprint(sel.X) != "i18n" {
		return
	}
	at, ok := map[string][2]int{"New": {0, 1}, "Stored": {0, 1}, "Errorf": {1, 2}, "Plural": {0, 3}}[sel.Sel.Name]
	if !ok {
		return
	}
	code, format := literal(c.Args[at[0]]), literal(c.Args[at[1]])
	if !validCode.MatchString(code) || format == "" {
		t.Errorf("%s: the code (\"topic.name\") and the format must be string literals", pos)
		return
	}
	other, seen := calls[code]
	if seen && other.format != format {
		t.Errorf("%s: code %s has another format at %s", pos, code, other.pos)
	}
	calls[code] = call{pos, format, other.stored || sel.Sel.Name == "Stored"}
}

// literal returns the value of string literals joined by "+", or "" for anything else.
func literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		s, _ := strconv.Unquote(e.Value)
		return s
	case *ast.BinaryExpr:
		if x, y := literal(e.X), literal(e.Y); x != "" && y != "" {
			return x + y
		}
	}
	return ""
}

func topicOf(code string) string { return strings.Split(code, ".")[0] }

func TestCataloguesMatchTheSource(t *testing.T) {
	formats := map[string]string{"system.with-context": "%s%s"} // see FromError
	for code, listed := range load[[]string]("stored") {
		formats[code] = listed[0]
	}
	for code, c := range callsByCode(t) {
		formats[code] = c.format
	}
	for language, catalogue := range catalogues() {
		for _, code := range slices.Sorted(maps.Keys(formats)) {
			if _, ok := catalogue[code]; !ok {
				t.Errorf("locales/%s/%s.json lacks %q: %q", language, topicOf(code), code, formats[code])
			}
		}
		for code, translation := range catalogue {
			format := formats[code] + formats[strings.TrimSuffix(code, ".one")]
			if format == "" && !slices.Contains(computedTopics, topicOf(code)) {
				t.Errorf("locales/%s translates %s, which nothing uses", language, code)
			}
			for _, p := range placeholder().FindAllString(translation, -1) {
				if n, _ := strconv.Atoi(strings.Trim(p, "{}")); n < 1 || n > compile(code, format).args {
					t.Errorf("locales/%s: %s has no argument for %s", language, code, p)
				}
			}
		}
	}
}

func TestCodesAreInTheFileOfTheirTopic(t *testing.T) {
	locales, _ := fs.Glob(files, "locales/*/*.json")
	stored, _ := fs.Glob(files, "stored/*.json")
	for _, name := range append(locales, stored...) {
		var entries map[string]any
		readJSON(t, name, &entries)
		for code := range entries {
			if topicOf(code)+".json" != filepath.Base(name) {
				t.Errorf("%s holds %s", name, code)
			}
		}
	}
}

func TestStoredFormatsAreListed(t *testing.T) {
	listed := load[[]string]("stored")
	for code, c := range callsByCode(t) {
		// A code that is listed is recognised in plain text, whichever function creates it.
		if !c.stored && listed[code] == nil || slices.Contains(listed[code], c.format) {
			continue
		}
		if *update {
			addStored(t, code, c.format)
		} else {
			t.Errorf("%s: stored/ lacks the format of %s; run: go test ./internal/i18n -update", c.pos, code)
		}
	}
}

// Every listed format, former ones included, must lead back to its own code.
func TestStoredFormatsAreUnambiguous(t *testing.T) {
	for code, formats := range load[[]string]("stored") {
		for _, format := range formats {
			p := compile(code, format)
			if p.literal == 0 {
				t.Errorf("%s: %q matches any text", code, format)
			}
			text := directive().ReplaceAllStringFunc(format, func(verb string) string {
				if sample, ok := map[byte]string{'%': "%", 'd': "7", 'q': `"x"`}[verb[len(verb)-1]]; ok {
					return sample
				}
				return "x"
			})
			if got := Recognize(text); got.Code != code {
				t.Errorf("%q is recognised as %q, not as %s", text, got.Code, code)
			}
		}
	}
}

func readJSON(t *testing.T, name string, into any) {
	raw, err := os.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil && !os.IsNotExist(err) {
		t.Fatalf("%s: %v", name, err)
	}
}

// addStored rewrites the file of a code's topic, with one line per code.
func addStored(t *testing.T, code, format string) {
	name, entries := "stored/"+topicOf(code)+".json", map[string][]string{}
	readJSON(t, name, &entries)
	entries[code] = append([]string{format}, entries[code]...)
	var lines []string
	for _, code := range slices.Sorted(maps.Keys(entries)) {
		var list bytes.Buffer
		encoder := json.NewEncoder(&list)
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(entries[code]); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf("  %q: %s", code, bytes.TrimSpace(list.Bytes())))
	}
	if err := os.WriteFile(name, []byte("{\n"+strings.Join(lines, ",\n")+"\n}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}
