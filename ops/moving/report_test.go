package moving

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// scriptedSource is a fakeSource whose messages have the properties that their texts name.
type scriptedSource struct{ fakeSource }

func (s scriptedSource) Items(ctx context.Context, f Folder, take func([]*Item) error) error {
	if f.Name == "Unreadable" {
		return &FolderError{errors.New("permission denied")}
	}
	return s.fakeSource.Items(ctx, f, func(items []*Item) error {
		for _, it := range items {
			it.Size = int64(len(it.Where))
			switch kind, value, _ := strings.Cut(it.Where, ":"); kind {
			case "doubt":
				it.Doubt = value
			case "note":
				it.Problem, it.Note = value, true
			case "label":
				it.Folder = value
			case "keyword":
				it.Keywords = []string{value}
			case "former":
				it.FormerKeys = []Key{NewKey(value)}
			case "twice":
				it.Key = NewKey(value)
			}
		}
		return take(items)
	})
}

func TestDryRunMatchesTheImport(t *testing.T) {
	src := scriptedSource{fakeSource{[]Folder{
		{Name: "INBOX", At: []string{"a", "broken", "doubt:cut", "note:a contact", "former:old", "keyword:a]b", "keyword:" + strings.Repeat("x", 200), "twice:k", "twice:k"}},
		{Name: "Unreadable"},
		{Name: "Spam", SourceName: "[Gmail]/Spam", At: []string{"b"}},
		{Name: "Thư cũ/2020", At: []string{"c"}},
		{Name: "Archive", SourceName: "All.mbox", Labelled: true, At: []string{"label:Work", "label:Work", "label:Trash"}},
	}}}
	n, old := newFakeNode(), NewKey("old")
	n.known[string(old[:])] = true
	o := Options{DryRun: true, Exclude: NewExclusions([]string{"[gmail]/spam", "THƯ*Ũ", "Trash", "*.pst", "Wor"})}
	dry, err := Import(t.Context(), src, n, "an@example.org", o)
	if err != nil || len(n.boxes) > 0 || len(n.mail) > 0 {
		t.Fatalf("the dry run created %v, %v", n.folders(), err)
	}
	o.DryRun = false
	got, err := Import(t.Context(), src, n, "an@example.org", o)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, dry); diff != "" {
		t.Errorf("(-import +dry run):\n%s", diff)
	}
	want := []Planned{
		{Folder: "INBOX", Source: "INBOX", Into: "INBOX", Messages: 5, Bytes: 236, Known: 2},
		{Folder: "Unreadable", Source: "Unreadable", Into: "Unreadable"},
		{Folder: "Archive", Source: "All.mbox", Into: "Work", Work: 20, Messages: 2, Bytes: 20},
	}
	if diff := cmp.Diff(want, got.Folders); diff != "" {
		t.Errorf("folders (-want +got):\n%s", diff)
	}
	var notes []string
	for _, p := range got.Problems {
		if p.Note {
			notes = append(notes, p.Where)
		}
	}
	wantNotes := []string{"x.pst", "[Gmail]/Spam", "Thư cũ/2020", "note:a contact", `keyword "a]b"`, "Trash", "--exclude Wor"}
	if diff := cmp.Diff(wantNotes, notes); diff != "" || got.Refused != 2 || got.Doubtful != 2 {
		t.Errorf("%d refused, %d doubtful; notes (-want +got):\n%s", got.Refused, got.Doubtful, diff)
	}
}

func TestUsesBelowInbox(t *testing.T) {
	for _, tc := range []struct {
		folders []Folder
		want    string
	}{
		{[]Folder{{Name: "INBOX/Sent"}, {Name: "INBOX/Sent/2020"}, {Name: "INBOX/Archive"}}, "Sent Sent/2020 INBOX/Archive"},
		{[]Folder{{Name: "Sent Items"}, {Name: "INBOX/Deleted"}}, "Sent INBOX/Deleted"},
		{[]Folder{{Name: "Sent"}, {Name: "INBOX/spam", SourceName: "INBOX.spam"}, {Name: "INBOX/Sent", SourceName: "INBOX.Sent"}}, "Sent Junk INBOX/Sent"},
	} {
		var names []string
		for _, f := range assignUses(tc.folders) {
			names = append(names, f.Name)
		}
		if got := strings.Join(names, " "); got != tc.want {
			t.Errorf("got %q, want %q", got, tc.want)
		}
	}
}

func TestKeywordAtom(t *testing.T) {
	for tag, want := range map[string]string{"$Label1": "$Label1", "R&D": "R&D", "[x] y": "[x__y", "Công ty": "C&APQ-ng_ty"} {
		if got := keywordAtom(tag); got != want {
			t.Errorf("%q became %q, want %q", tag, got, want)
		}
	}
}
