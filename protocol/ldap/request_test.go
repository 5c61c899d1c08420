package ldap

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// element encodes as Windows does, with lengths of four bytes.
func element(tag byte, content ...string) string {
	all := strings.Join(content, "")
	return string(binary.BigEndian.AppendUint32([]byte{tag, 0x84}, uint32(len(all)))) + all
}

func octets(s string) string { return element(4, s) }

func envelope(content ...string) string {
	return element(0x30, "\x02\x01\x07", strings.Join(content, ""))
}

func searchFor(filter string) string {
	return element(0x63, octets("dc=test"), "\x0a\x01\x02\x0a\x01\x00\x02\x01\x64\x02\x01\x3c\x01\x01\x00", filter, element(0x30, octets("cn")))
}

var sortedSearch = envelope(
	searchFor(element(0xa0, element(0x87, "mail"), element(0xa4, octets("cn"), element(0x30, element(0x80, "an"), element(0x81))))),
	element(0xa0, element(0x30, octets(OIDSort), "\x01\x01\x01", octets(element(0x30, element(0x30, octets("sn"), element(0x80, "2.5.13.3"), "\x81\x01\xff")))),
		element(0x30, octets(OIDListView), octets(element(0x30, "\x02\x01\x01\x02\x01\x02", element(0x81, "n"))))))

func TestReadsSearchWithControls(t *testing.T) {
	m, err := Read(strings.NewReader(sortedSearch), 1000)
	want := Search{Base: "dc=test", Scope: WholeSubtree, SizeLimit: 100, Attributes: []string{"cn"},
		Filter: Filter{Kind: And, Operands: []Filter{{Kind: Present, Attribute: "mail"}, {Kind: Substrings, Attribute: "cn", Initial: "an", Any: []string{""}}}}}
	if diff := cmp.Diff(want, m.Request); err != nil || m.ID != 7 || diff != "" {
		t.Fatal(m.ID, err, diff)
	}
	c, err := ParseSearchControls(m.Controls)
	wantControls := SearchControls{Sort: []SortKey{{"sn", true}}, SortCritical: true, View: &ListView{Before: 1, After: 2, ByValue: true, Value: "n"}}
	if diff := cmp.Diff(wantControls, c); err != nil || diff != "" {
		t.Fatal(err, diff)
	}
}

func TestRefusesMalformedMessages(t *testing.T) {
	deep := element(0x87, "cn")
	for range maxDepth {
		deep = element(0xa2, deep)
	}
	for cause, raw := range map[string]string{
		"not an LDAP message":    "GET / HTTP/1.1\r\n",
		"limit of 65536":         "\x30\x84\x7f\xff\xff\xff",
		"definite":               "\x30\x80\x00\x00",
		"invalid element length": envelope("\x42\x05"),
		"nested":                 envelope(searchFor(deep)),
		"4096 elements":          envelope(searchFor(element(0xa1, strings.Repeat("\x87\x00", maxElements)))),
		"unknown tag 0x9":        envelope("\x09\x00"),
		"ID 0":                   "\x30\x05\x02\x01\x00\x42\x00",
		"out of range":           "\x30\x05\x02\x01\xff\x42\x00",
		"unknown operation":      envelope(element(0x61)),
		"is missing":             envelope(searchFor(element(0xa2))),
		"out of order":           envelope(searchFor(element(0xa4, octets("cn"), element(0x30, element(0x82, "a"), element(0x80, "b"))))),
	} {
		if _, err := Read(strings.NewReader(raw), 64<<10); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), cause) {
			t.Errorf("want %q, got %v", cause, err)
		}
	}
}

func TestParseDN(t *testing.T) {
	for text, want := range map[string]string{"UID=an , DC=test": "uid=an,dc=test", `cn=a\2cb\+c`: `cn=a\,b\+c`, `uid=h\c3\a0`: "uid=hà",
		"an@example.test": "", "cn=a+sn=b": "", "cn=#0401aa": "", "cn=" + strings.Repeat("a", maxDNBytes): ""} {
		if dn, err := ParseDN(text); dn.String() != want || (err != nil) != (want == "") {
			t.Errorf("%.40q is %q, %v; want %q", text, dn, err, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(sortedSearch)
	f.Add(envelope(element(0x60, "\x02\x01\x03", octets("uid=an"), element(0x80, "secret"))))
	f.Add(envelope(element(0x6e, octets("uid=an"), element(0x30, octets("cn"), octets("an")))))
	f.Add(envelope(searchFor(element(0xa9, element(0x82, "ou"), element(0x83, "people"), "\x84\x01\xff"))))
	f.Fuzz(func(t *testing.T, raw string) {
		m, err := Read(strings.NewReader(raw), 4096)
		if err == nil {
			if m.ID <= 0 || m.Operation.String() == "" {
				t.Fatalf("took %+v", m)
			}
			_, err = ParseSearchControls(m.Controls)
		}
		if !slices.Contains([]error{nil, io.EOF, io.ErrUnexpectedEOF}, err) && !errors.Is(err, ErrMalformed) {
			t.Fatal(err)
		}
	})
}

func FuzzParseDN(f *testing.F) {
	f.Add(`uid=a\2cb\ , ou=people;dc=hà`)
	f.Fuzz(func(t *testing.T, text string) {
		dn, err := ParseDN(text)
		if err != nil || len(text) > maxDNBytes/3 {
			return
		}
		if again, err := ParseDN(dn.String()); err != nil || len(again) != len(dn) {
			t.Fatalf("%q is written as %q, which reads as %q, %v", text, dn, again, err)
		}
	})
}
