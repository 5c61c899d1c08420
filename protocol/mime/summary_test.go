package mime

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// A summary of a real message comes back whole from its stored form, which is small, and does not depend on which line ends a file has.
func TestCorpusSummaries(t *testing.T) {
	corpus(t, func(t *testing.T, raw []byte) {
		s := summarize(raw)
		stored := s.Marshal()
		if len(stored) > MaxSummaryBytes {
			t.Errorf("the stored summary has %d bytes", len(stored))
		}
		back, err := UnmarshalSummary(stored)
		if err != nil || !back.Equal(s) {
			t.Fatalf("stored and read again: %v", err)
		}
		head, err := UnmarshalHead(stored)
		back.Structure = nil
		if err != nil || !reflect.DeepEqual(head, back) {
			t.Errorf("without its structure it is\n%+v (%v), want\n%+v", head, err, back)
		}
		sameEnvelope(t, raw)
		h := ParseHeader(s.Fields)
		for _, name := range CachedFields {
			v, present, known := s.Field(name)
			all, _ := s.FieldValues(name)
			if want, there := h.lookup(name); known && (v != want || present != there || !slices.Equal(all, h.Values(name))) {
				t.Errorf("%s is %q, %q, want %q", name, v, all, want)
			}
		}
		lf := bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n"))
		wire := summarize(bytes.ReplaceAll(lf, []byte("\n"), []byte("\r\n")))
		if a, b := len(s.Structure.TextParts()), len(wire.Structure.TextParts()); a != b || wire.Preview != s.Preview {
			t.Errorf("line ends make a difference: %d and %d texts, previews %q and %q", a, b, s.Preview, wire.Preview)
		}
	})
}

func TestListingFieldsAreKeptWhileTheyAreSmall(t *testing.T) {
	names := []string{"Subject", "X-Label", "List-Unsubscribe", "Lines"}
	for _, c := range []struct {
		name, fields string
		known        bool
	}{
		{"absent", "", true},
		{"small", "X-Label: a\r\nList-Unsubscribe: <mailto:a@b.test>\r\nx-label: b\r\n", true},
		{"large", "X-Label: a\r\nList-Unsubscribe: " + strings.Repeat("x", maxListingBytes) + "\r\n", false},
	} {
		header := []byte("Received: by mx\r\n" + c.fields + "Subject: s\r\n\r\n")
		stored := summarize(header).Marshal()
		s, err := UnmarshalHead(stored)
		if err != nil {
			t.Fatal(err)
		}
		got, known := s.HeaderFields(names)
		if known != c.known || known && !bytes.Equal(got, FilterFields(header, names, false)) {
			t.Errorf("%s: got %q, known %v", c.name, got, known)
		}
		if !known && string(s.Fields) != "Subject: s\r\n" {
			t.Errorf("%s: the summary keeps %q", c.name, s.Fields)
		}
		stored[1] &^= flagListingFields // as an older version wrote it
		if s, err = UnmarshalHead(stored); err != nil {
			t.Fatal(err)
		}
		if _, known := s.HeaderFields(names); known {
			t.Errorf("%s: an old summary claims to know the listing fields", c.name)
		}
	}
}

func TestStoredMissingLineEnds(t *testing.T) {
	for raw, wantKnown := range map[string]bool{"": true, "a\r\n": true, "a\r\nb": true, "a\r": true, "a\nb\n": false, "a\nb": false} {
		want, err := MissingLineEnds(strings.NewReader(raw))
		got, known := StoredMissingLineEnds(summarize([]byte(raw)).Marshal())
		if err != nil || known != wantKnown || known && got != want {
			t.Errorf("%q: got %d, known %v; want %d, known %v (%v)", raw, got, known, want, wantKnown, err)
		}
	}
}
