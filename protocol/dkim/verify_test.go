package dkim

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	msgauth "github.com/emersion/go-msgauth/dkim"

	"github.com/quorumail/quorumail/protocol/mime"
)

// oneRecord answers every question with itself.
type oneRecord string

func (r oneRecord) Texts(context.Context, string) ([]string, error) { return []string{string(r)}, nil }

func parsed(t *testing.T, message string) *Message {
	t.Helper()
	_, body, _ := strings.Cut(message, "\r\n\r\n")
	return NewMessage(mime.ParseHeader([]byte(message)), func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(body)), nil })
}

func resultsOf(t *testing.T, message, record string) []Result {
	t.Helper()
	results, err := parsed(t, message).Verify(t.Context(), oneRecord(record))
	if err != nil {
		t.Fatal(err)
	}
	return results
}

const untidy = "Received: one\r\nReceived: two\r\nFrom: an@bank.test\r\nSUBJECT:  a \t folded\r\n\tline \r\n\r\n two  words\t\r\n\r\n \r\nthe end\r\n\r\n"

// signedByOthers is untidy signed in ways that Signer does not choose, and the record of the key.
func signedByOthers(t *testing.T, key Key, o msgauth.SignOptions) (message, record string) {
	t.Helper()
	r, err := key.Record()
	if err != nil {
		t.Fatal(err)
	}
	o.Domain, o.Selector = cmp.Or(o.Domain, key.Domain), key.Selector
	o.Signer, _ = key.signer() // Record has read it
	var b strings.Builder
	if err := msgauth.Sign(&b, strings.NewReader(untidy), &o); err != nil {
		t.Fatal(err)
	}
	return b.String(), r.Value
}

func TestVerifyKnowsAllFormsAndAlgorithms(t *testing.T) {
	forms := []msgauth.Canonicalization{"simple", "relaxed"}
	for _, generate := range []func(string, string) (Key, error){GenerateRSA, GenerateEd25519} {
		key, err := generate("bank.test", "s1")
		if err != nil {
			t.Fatal(err)
		}
		for i := range 4 {
			header, body := i/2, i%2
			message, record := signedByOthers(t, key, msgauth.SignOptions{HeaderCanonicalization: forms[header], BodyCanonicalization: forms[body]})
			for change, passes := range map[[2]string]bool{{}: true, {"SUBJECT:  ", "Subject:"}: header == 1, {"two  words", "two words"}: body == 1,
				{"folded", "forged"}: false, {"the end", "the End"}: false, {"Received: one", "Received: new\r\nReceived: one"}: true} {
				got := resultsOf(t, strings.Replace(message, change[0], change[1], 1), record)
				if (got[0].Value == "pass") != passes {
					t.Errorf("%v, %s/%s, changed %q: %v", key, forms[header], forms[body], change, got)
				}
			}
		}
	}
}

func TestVerifyRefuses(t *testing.T) {
	key, err := GenerateEd25519("bank.test", "s1")
	if err != nil {
		t.Fatal(err)
	}
	message, record := signedByOthers(t, key, msgauth.SignOptions{Identifier: "@branch.bank.test"})
	for name, tt := range map[string]struct{ old, new, record, want string }{
		"nothing":                     {"", "", record, "pass"},
		"a second From on top":        {"", "From: boss@bank.test\r\n", record, "policy"},
		"a body signed in part":       {"v=1;", "v=1; l=3;", record, "policy"},
		"what has expired":            {"v=1;", "v=1; x=1000;", record, "permerror"},
		"another version":             {"v=1;", "v=2;", record, "permerror"},
		"rubbish as selector":         {"s=s1", "s=s\x01", record, "permerror"},
		"SHA-1":                       {"ed25519-sha256", "rsa-sha1", record, "permerror"},
		"From not signed":             {":From", "", record, "policy"},
		"an identity elsewhere":       {"@branch.bank", "@branchbank", record, "permerror"},
		"a revoked key":               {"", "", "v=DKIM1; k=ed25519; p=", "permerror"},
		"a key that is cut":           {"", "", "k=ed25519; p=AAAA", "permerror"},
		"a key of another kind":       {"", "", strings.Replace(record, "k=ed25519;", "", 1), "permerror"},
		"too long a key":              {"", "", record + "; n=" + strings.Repeat("x", maxRecordBytes), "permerror"},
		"no key with an empty tag":    {"", "", strings.Replace(record, ";", ";;", 1), "pass"},
		"no long field unless signed": {"From: ", "X: x" + strings.Repeat("\r\n x", 50_000) + "\r\nFrom: ", record, "pass"},
		"many lines of a field":       {"folded", strings.Repeat("\r\n x", maxCoveredLines), record, "policy"},
		"a long field":                {"folded", strings.Repeat("x", maxCoveredBytes), record, "policy"},
		"many names":                  {":From", ":From" + strings.Repeat(":x", maxCoveredNames), record, "policy"},
		"many blank lines":            {"the end", "the end" + strings.Repeat("\r\n", 20_000), record, "pass"},
		"a key for another service":   {"", "", record + "; s=chat", "permerror"},
	} {
		if got := resultsOf(t, strings.Replace(message, tt.old, tt.new, 1), tt.record); got[0].Value != tt.want {
			t.Errorf("%s: %v, want %s", name, got, tt.want)
		}
	}
	many := strings.Repeat(strings.TrimSuffix(message, untidy), 100) + untidy
	if got := resultsOf(t, many, record); len(got) != MaxSignatures {
		t.Errorf("%d of 100 signatures were verified", len(got))
	}
}

func TestIdentityIsComparedAsADomainName(t *testing.T) {
	for _, tt := range []struct{ domain, identity, want string }{
		{"bank.test", "An@Bank.Test", "pass"},
		{"BANK.test", "@branch.bank.TEST", "pass"},
		{"xn--mller-kva.test", "@Müller.test", "pass"},
		{"bank.test", "bank.test", "permerror"},
		{"bank.test", "@Bank.test.evil.test", "permerror"},
		{"bank.test", "an.bank.test@evil.test", "permerror"},
	} {
		key, err := GenerateEd25519("bank.test", "s1")
		if err != nil {
			t.Fatal(err)
		}
		message, record := signedByOthers(t, key, msgauth.SignOptions{Domain: tt.domain, Identifier: tt.identity})
		if got := resultsOf(t, message, record); got[0].Value != tt.want {
			t.Errorf("%+v: %v", tt, got)
		}
	}
}

// synctest fails if a goroutine is left behind.
func TestVerifySurvivesItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, err := GenerateEd25519("bank.test", "s1")
		if err != nil {
			t.Fatal(err)
		}
		message, record := signedByOthers(t, key, msgauth.SignOptions{})
		header, broken := mime.ParseHeader([]byte(strings.TrimSuffix(message, untidy)+message)), errors.New("a bad disk")
		for body, want := range map[io.Reader]error{iotest.ErrReader(broken): broken, nil: nil} { // to read nil is a panic
			got, err := NewMessage(header, func() (io.ReadCloser, error) { return io.NopCloser(body), nil }).Verify(t.Context(), oneRecord(record))
			if !errors.Is(err, want) || len(got) != 2 || got[0].Value != "permerror" {
				t.Errorf("got %v, %v; want %v", got, err, want)
			}
		}
	})
}

// FuzzBodyHash compares with RFC 6376 §3.4.3 and §3.4.4 as they are written, wherever the body is cut into pieces.
func FuzzBodyHash(f *testing.F) {
	for _, body := range []string{"", "\r\n", " \r\n\t", "a", "a \r", "a \rb\r\r\n", "a b \t c\n", untidy, strings.Repeat("long line ", 500),
		"x\r\n a b\r\n\r\nc \r\nd  e\r\nf\r\r\ng\th\r\ni\nj\r\n\r\n \r\n\r\n"} {
		for _, piece := range []byte{0, 1, 2, 255} {
			f.Add([]byte(body), piece)
		}
	}
	newline, blanks, lastBlank, lastLines := regexp.MustCompile(`\r?\n`), regexp.MustCompile(`[ \t]+`), regexp.MustCompile(` (\r\n|$)`), regexp.MustCompile(`(\r\n)+$`)
	f.Fuzz(func(t *testing.T, body []byte, piece byte) {
		for _, relaxed := range []bool{false, true} {
			want := newline.ReplaceAllString(string(body), lineEnd)
			if relaxed {
				want = lastBlank.ReplaceAllString(blanks.ReplaceAllString(want, " "), "$1")
			}
			if want = lastLines.ReplaceAllString(want, ""); want != "" || !relaxed {
				want += lineEnd
			}
			h := newBodyHash(relaxed)
			for p := range slices.Chunk(body, int(piece)+1) {
				fmt.Fprintf(h, "%s", p)
			}
			h.finish()
			if sum := sha256.Sum256([]byte(want)); !bytes.Equal(h.sum, sum[:]) || h.length != int64(len(want)) {
				t.Errorf("relaxed %v: %q is not hashed as %q", relaxed, body, want)
			}
		}
	})
}

func FuzzNothingPassesWithoutAKey(f *testing.F) {
	const common = " a=rsa-sha256; d=a.test; s=s; b=AAAA; "
	const ofEmptyBody = common + "c=simple/relaxed; h=from; bh=47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=; "
	f.Add("DKIM-Signature:" + ofEmptyBody + "v=1\r\nARC-Message-Signature:" + ofEmptyBody + "i=1\r\nARC-Seal:" + common + "i=1; cv=none\r\nARC-Authentication-Results: i=1; a\r\n\r\n")
	f.Fuzz(func(t *testing.T, message string) {
		chain, _ := parsed(t, message).VerifyChain(t.Context(), oneRecord("p=AAAA")) // a string can be read
		if chain.Value == "pass" || slices.ContainsFunc(resultsOf(t, message, "p=AAAA"), func(r Result) bool { return r.Value == "pass" }) {
			t.Error("it passes")
		}
	})
}

func TestSignaturesOfOneCanonicalizationShareOnePassOverTheBody(t *testing.T) {
	key, err := GenerateEd25519("example.org", "s")
	if err != nil {
		t.Fatal(err)
	}
	record, _ := key.Record()
	const header, body = "From: an@example.org\r\n", "Hello\r\n"
	opened := 0
	m := NewMessage(mime.ParseHeader([]byte(sign(t, header+"\r\n"+body, key, key, key)+header)), func() (io.ReadCloser, error) {
		opened++
		return openText(body)()
	})
	results, err := m.Verify(t.Context(), oneRecord(record.Value))
	failed := slices.ContainsFunc(results, func(r Result) bool { return r.Value != "pass" })
	if err != nil || len(results) != 3 || failed || opened != 1 {
		t.Errorf("opened the body %d times: %v, %v", opened, results, err)
	}
}
