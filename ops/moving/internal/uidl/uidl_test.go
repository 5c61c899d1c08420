package uidl

import (
	"bufio"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/pop3"
)

func TestParseMaildir(t *testing.T) {
	for name, tc := range map[string]struct {
		dovecot, courier string
		want             map[string]string
		note, fails      bool
	}{
		"no index": {want: map[string]string{"a": ""}},
		"Dovecot": {dovecot: "3 V1700000000 N28 Gab\n26 W120 :a,S=5\n27 W9 Pold-id :b:2,S\nrubbish\n", note: true,
			want: map[string]string{"a,S=5:2,RS": "0000001a6553f100", "b:2,": "old-id", "b;2,S": "old-id", "c": ""}},
		"Dovecot 1": {dovecot: "1 255 3\n2 a:2,\n", note: true, want: map[string]string{"a": "00000002000000ff"}},
		"Courier": {courier: "/3 9 1600\na:2,S 10 7:1600:0\nb 10 8:0\nc+d:2, 10 0:0:0\n",
			want: map[string]string{"a:2,": "UID7-1600", "b": "UID8", "c+d": "c+2Bd"}},
		"converted": {courier: "/2 9 16\na 10 7:16\n", dovecot: "3 V1 N3\n1 :a\n2 Px :b\n", want: map[string]string{"a": "UID7-16", "b": "x"}},
		"garbage":   {dovecot: "hello world\n", fails: true},
	} {
		for _, lineEnd := range []string{"\n", "\r\n"} {
			file := func(text string) []byte { return []byte(strings.ReplaceAll(text, "\n", lineEnd)) }
			m, err := ParseMaildir(file(tc.courier), file(tc.dovecot))
			if (err != nil) != tc.fails || (m.Note() != "") != tc.note {
				t.Errorf("%s: error %v, note %q", name, err, m.Note())
			}
			for file, want := range tc.want {
				if got := m.Of(file); got != want {
					t.Errorf("%s: the id of %s is %q, want %q", name, file, got, want)
				}
			}
		}
	}
}

func TestFromHeader(t *testing.T) {
	for header, want := range map[string]string{"x-uidl:  a!b \r\n": "a!b", "X-UIDL: two words\r\n": "", "Subject: x\r\n": ""} {
		if got := FromHeader(mime.ParseHeader([]byte(header))); got != want {
			t.Errorf("%q gives %q, want %q", header, got, want)
		}
	}
}

func FuzzIndexFiles(f *testing.F) {
	f.Add("3 V1 N2\n1 Px :a\n")
	f.Add("/3 2 1\na 1 1:1:0\n")
	f.Fuzz(func(t *testing.T, text string) {
		m := &Maildir{ids: map[string]string{}}
		_ = m.readCourier(bufio.NewScanner(strings.NewReader(text)))
		_ = m.readDovecot(bufio.NewScanner(strings.NewReader(text)))
		for _, id := range m.ids {
			if !pop3.ValidUIDL(id) {
				t.Errorf("invalid id %q", id)
			}
		}
	})
}
