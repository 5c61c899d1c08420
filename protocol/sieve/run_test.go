package sieve

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

var requireAll = `require ["` + strings.Join(extensions, `", "`) + `"];`

func actionsOf(t *testing.T, source, message string) []Action {
	t.Helper()
	script, err := Compile("own", requireAll+source)
	if err != nil {
		t.Fatal(err)
	}
	result, err := Run(input(message), nil, script)
	if err != nil || result.Failure != nil {
		t.Fatal(err, result)
	}
	return result.Actions
}

func TestScriptsChainWhileKeepIsInForce(t *testing.T) {
	for _, c := range []struct{ before, own, after, want string }{
		{`fileinto "a";`, `fileinto "b";`, ``, `fileinto a`},
		{`stop;`, `fileinto :copy "b";`, `fileinto "c";`, `fileinto b; fileinto c`},
		{`keep;`, `discard;`, `fileinto "c";`, `discard`},
		{`addflag "x"; addheader "X" "1";`, `if exists "X" { addflag "y"; }`, ``, `keep [x y] as X: 1|A: b|`},
		{`fileinto :copy "a"; addflag "x";`, `addflag "y"; discard; error "e";`, `discard;`, `fileinto a; keep [x]; failed: line 1: error: e`},
		{`redirect :copy "archive@example.com";`, `reject "no";`, ``, `redirect archive@example.com; reject no`},
		{``, `vacation "1";`, `vacation "2";`, `vacation 168h [] "Automated reply" "1"; keep`},
	} {
		if got := outcome(input("A: b\r\n"), requireAll+c.before, requireAll+c.own, requireAll+c.after); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestActionsSayWhereTheyComeFrom(t *testing.T) {
	got := ""
	for _, a := range actionsOf(t, "\n# rule:[Hóa đơn]\nif true {\nfileinto :copy \"a\";\n}\nif true { fileinto :copy \"b\"; }", messageA) {
		got += fmt.Sprintf("(%s %d %s)", a.Script, a.Line, a.Rule)
	}
	if want := "(own 4 Hóa đơn)(own 6 )( 0 )"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// RFC 5230 §4.2
func TestWhichVacationsAreTheSame(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{`vacation "a";`, `vacation "b";`, false},
		{`vacation :subject "a" "bc";`, `vacation :subject "ab" "c";`, false},
		{`vacation :handle "h" "a";`, `vacation :handle "h" "b";`, true},
		{`set "s" "1"; vacation :subject "${s}" "a";`, `set "s" "2"; vacation :subject "${s}" "a";`, true},
	} {
		if same := actionsOf(t, c.a, messageA)[0].Notice.Handle == actionsOf(t, c.b, messageA)[0].Notice.Handle; same != c.same {
			t.Errorf("%+v: same is %v", c, same)
		}
	}
}

// breaksOff is a message whose end cannot be read.
type breaksOff struct{ io.ReaderAt }

func (b breaksOff) ReadAt(p []byte, at int64) (int, error) {
	if at > 10_000 {
		return 0, errors.New("bad disk")
	}
	return b.ReaderAt.ReadAt(p, at)
}

func TestTroubleOfTheNodeIsNotTheFaultOfTheScript(t *testing.T) {
	in := input(messageA + strings.Repeat("more\r\n", 50_000))
	in.Message.raw = breaksOff{in.Message.raw}
	in.Host.MailboxExists = func(string) (bool, error) { return false, errors.New("bad store") }
	for test, want := range map[string]string{`exists "x"`: "discard", `body "x"`: "bad disk", `mailboxexists "x"`: "later: bad store"} {
		if got := outcome(in, requireAll+"if not "+test+" { discard; }"); !strings.HasSuffix(got, want) || strings.Contains(got, "failed") {
			t.Errorf("%s: got %s, want %s", test, got, want)
		}
	}
}

func TestNullSenderIsEmptyInEveryPart(t *testing.T) {
	in := input(messageA)
	in.From = ""
	if got := outcome(in, requireAll+`if allof (envelope :domain "from" "", envelope :count "eq" "from" "0") { discard; }`); got != "discard" {
		t.Error(got)
	}
}

func BenchmarkFiftyRules(b *testing.B) {
	script, err := Compile("s", requireAll+numberedCopies(50, `if anyof (header :contains "subject" "word#", address "from" "a#@example.com") { discard; }`))
	for b.Loop() && err == nil {
		_, err = Run(input(messageA), script)
	}
	if err != nil {
		b.Fatal(err)
	}
}
