package packaging

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// recipePages are the pages in which every section is a recovery recipe.
var recipePages = []string{"backup.md", "former-members.md", "keys.md", "paused-jobs.md", "recovery.md", "undelete.md"}

// containerPages are not about the package. Their commands need Docker or Kubernetes, so
// containertest performs the restore and the replacement of a volume with runc instead.
var containerPages = []string{"containers.md", "kubernetes.md"}

// recipeHeading matches the sections of other pages that are recovery recipes.
var recipeHeading = regexp.MustCompile(`[#-](recover|restor|roll-back|rollback|downgrad|replace-a|remove-a-(node|front)|` +
	`drain|stop-or-restart|rotate|compromised|stolen|lost|disk-is-full|free-disk-space|reset-2fa|after-a-loss|` +
	`prepare$|upgrade-each-node|finish-the-upgrade)`)

// mentions are commands that running text names to say what they do, not as a step.
var mentions = []string{"quorumail status", "quorumail doctor", "quorumail verify", "systemctl status quorumail"}

// TestEveryRecipeIsFollowed fails if a recovery recipe has a command that TestPackage does not run,
// or if TestPackage names a command that the manual does not print.
func TestEveryRecipeIsFollowed(t *testing.T) {
	followed := map[string][]string{}
	for _, call := range followCalls(t) {
		section, err := readSection(call.anchor)
		if err != nil {
			t.Errorf("%s: %v", call.position, err)
			continue
		}
		remaining := section.commands
		for _, selector := range call.selectors {
			command, err := section.find(selector)
			if err != nil {
				t.Errorf("%s: %v", call.position, err)
				continue
			}
			if strings.HasPrefix(command, "quorumail ") || strings.HasPrefix(command, "systemctl ") {
				t.Errorf("%s: %q needs sudo", call.anchor, command)
			}
			followed[call.anchor] = append(followed[call.anchor], command)
			i := slices.Index(remaining, command)
			if i < 0 {
				t.Errorf("%s: %q is not run in the printed order", call.position, command)
			}
			remaining = remaining[i+1:]
		}
	}
	for _, section := range recipes(t) {
		for _, command := range section.commands {
			if !slices.Contains(followed[section.anchor], command) && !slices.Contains(mentions, command) {
				t.Errorf("%s: no scenario runs %q. Add it to a scenario in ops/packaging, and run \"make package-test\".",
					section.anchor, command)
			}
		}
	}
}

func recipes(t *testing.T) (found []section) {
	paths, err := filepath.Glob("../../docs/*.md")
	must(t, err)
	for _, path := range paths {
		page := filepath.Base(path)
		if slices.Contains(containerPages, page) {
			continue
		}
		sections, err := readPage(page)
		must(t, err)
		for _, s := range sections {
			if slices.Contains(recipePages, page) || recipeHeading.MatchString(s.anchor) {
				found = append(found, s)
			}
		}
	}
	if len(found) < 30 {
		t.Fatalf("only %d recipes were found", len(found))
	}
	return found
}

// A followCall is a call of machine.follow or machine.begin.
type followCall struct {
	position  token.Position
	anchor    string
	selectors []string
}

// followCalls reads the calls from the scenarios' source. staticcheck reports a scenario that
// TestPackage does not list.
func followCalls(t *testing.T) (calls []followCall) {
	paths, err := filepath.Glob("*_test.go")
	must(t, err)
	fset := token.NewFileSet()
	for _, path := range paths {
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		must(t, err)
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok {
				continue
			}
			method, ok := call.Fun.(*ast.SelectorExpr)
			if !ok || method.Sel.Name != "follow" && method.Sel.Name != "begin" {
				continue
			}
			if args := stringLiterals(call.Args); len(args) == len(call.Args) {
				calls = append(calls, followCall{fset.Position(call.Pos()), args[0], args[1:]})
			}
		}
	}
	return calls
}

func stringLiterals(args []ast.Expr) (values []string) {
	for _, arg := range args {
		if literal, ok := arg.(*ast.BasicLit); ok {
			value, _ := strconv.Unquote(literal.Value) // it has been parsed
			values = append(values, value)
		}
	}
	return values
}

func TestParsePage(t *testing.T) {
	page := strings.ReplaceAll(`# Title

Run 'sudo quorumail
status', not '--force' or ['quorumail recover'](recovery.md).

## Restore one account's mail (2FA)

    sudo first   # a comment
    # only a comment
    second --long \
        --line

1. A step that continues
   on a second line, with 'systemctl stop x'.

       third '<#1>'

   More text.

Output:

    Messages: 3
    in a mailbox: 3

| Case | ['sudo fourth'](x.md) |

'''sh
# no heading
fifth
'''
`, "'", "`")
	want := []section{
		{anchor: "p.md"},
		{"p.md#title", []string{"sudo quorumail status"}},
		{"p.md#restore-one-accounts-mail-2fa", []string{"sudo first", "second --long --line", "systemctl stop x", "third `<#1>`", "sudo fourth", "fifth"}},
	}
	for _, text := range []string{page, strings.ReplaceAll(page, "\n", "\r\n")} {
		got := parsePage("p.md", text)
		if !slices.EqualFunc(got, want, func(a, b section) bool { return a.anchor == b.anchor && slices.Equal(a.commands, b.commands) }) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFindCommand(t *testing.T) {
	s := section{commands: []string{"sudo quorumail space", "sudo quorumail space --free", "sudo quorumail undelete a --purge", "sudo quorumail undelete a --dry-run"}}
	for selector, want := range map[string]string{
		"space": s.commands[0], "space --free": s.commands[1], "undelete ... --purge": s.commands[2],
		"undelete": "", "spac": "", "status": "",
	} {
		if got, err := s.find(selector); got != want || (err != nil) != (want == "") {
			t.Errorf("find(%q) = %q, %v; want %q", selector, got, err, want)
		}
	}
}
