package dkim

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	msgauth "github.com/emersion/go-msgauth/dkim"

	"github.com/quorumail/quorumail/ops/bench"
)

// signWithLibrary returns the field that go-msgauth makes for the same header fields.
func signWithLibrary(t *testing.T, message string, key Key) string {
	t.Helper()
	m, _, err := ReadMessage(openText(message))
	if err != nil {
		t.Fatal(err)
	}
	names, err := m.namesToSign()
	if err != nil {
		t.Fatal(err)
	}
	private, _ := key.signer()
	signer, err := msgauth.NewSigner(&msgauth.SignOptions{
		Domain: key.Domain, Selector: key.Selector, Signer: private, HeaderKeys: names,
		HeaderCanonicalization: "relaxed", BodyCanonicalization: "relaxed",
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(signer, message)
	if err := errors.Join(err, signer.Close()); err != nil {
		t.Fatal(err)
	}
	return signer.Signature()
}

func TestSignaturesEqualThoseOfAnotherImplementation(t *testing.T) {
	var all []string
	for _, message := range messages() {
		if strings.Contains(message, "\n\n") { // the library needs the empty line
			all = append(all, crlf(message))
		}
	}
	for n := range 20 {
		all = append(all, string(bench.Mix(1, n, "an@example.org").Data))
	}
	keys := keys()
	synctest.Test(t, func(t *testing.T) { // the clock, and so t=, stands still
		for _, message := range all {
			want := signWithLibrary(t, message, keys[0]) + signWithLibrary(t, message, keys[1])
			if got := sign(t, message, keys...); got != want {
				t.Errorf("%.200q: got\n%swant\n%s", message, got, want)
			}
		}
	})
}

func TestBlankGuardCountsAcrossWrites(t *testing.T) {
	for _, blanks := range []int{maxBlank, maxBlank + 1} {
		body := []byte("a b" + strings.Repeat(" ", blanks) + "c")
		for _, size := range []int{1000, maxBlank, len(body)} {
			var err error
			guard := &blankGuard{w: io.Discard}
			for piece := range slices.Chunk(body, size) {
				if err == nil {
					_, err = guard.Write(piece)
				}
			}
			if errors.Is(err, ErrUnsignable) != (blanks > maxBlank) {
				t.Errorf("%d blanks in pieces of %d: %v", blanks, size, err)
			}
		}
	}
}

// BenchmarkSign signs the realistic mix with an RSA and an Ed25519 key.
func BenchmarkSign(b *testing.B) {
	signer, err := NewSigner(keys()...)
	if err != nil {
		b.Fatal(err)
	}
	var mix [][]byte
	for n := range 233 {
		mix = append(mix, bench.Mix(1, n, "an@example.org").Data)
	}
	for n := 0; b.Loop(); n++ {
		open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(mix[n%len(mix)])), nil }
		if _, err := signer.Sign(b.Context(), open); err != nil {
			b.Fatal(err)
		}
	}
}
