package imap

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// argued are the commands with the richest arguments, and some of these.
var argued = []struct {
	name string
	args []string
}{
	{"SEARCH", []string{`RETURN (SAVE PARTIAL 1:5) CHARSET utf-8 OR (SEEN TEXT "x") NOT 1:*,$`, `MODSEQ "/flags/\\draft" all 5 HEADER a {1+}` + "\r\nb", "UNSEEN NEW SENTSINCE 1-Feb-2024"}},
	{"SORT", []string{`RETURN (COUNT) (REVERSE DATE SUBJECT DISPLAYFROM) UTF-8 ALL`, `(ARRIVAL) iso-8859-1 TEXT "` + "\xe9" + `"`}},
	{"THREAD", []string{`REFERENCES utf-8 (SUBJECT a) FROM b`, `REFS us-ascii ALL`}},
	{"NOTIFY", []string{`SET STATUS (selected (MessageNew (uid body.peek[header.fields (from)]) MessageExpunge)) (subtree (a b) (FlagChange)) (mailboxes "" NONE)`, "NONE"}},
	{"GETMETADATA", []string{`(MAXSIZE 1024 DEPTH infinity) INBOX (/shared/comment "/private/comment")`, `"" /shared/admin`, `INBOX (DEPTH 1) (/a)`}},
	{"SETMETADATA", []string{`INBOX (/private/comment "x" /shared/comment NIL /shared/b ~{1+}` + "\r\n\x00)", `"" (/private/a {0+}` + "\r\n)"}},
	{"LIST", []string{`(SUBSCRIBED RECURSIVEMATCH) "a" (% "*") RETURN (CHILDREN STATUS (MESSAGES))`}},
	{"SEARCH", []string{`RETURN (CONTEXT COUNT UPDATE (UID BODY.PEEK[HEADER.FIELDS (To)])) ALL`}},
	{"CANCELUPDATE", []string{`"a1" b`}},
	{"GENURLAUTH", []string{`"imap://a@b/INBOX/;UID=1;URLAUTH=authuser" INTERNAL imap://a%40b@c/x INTERNAL`}},
	{"URLFETCH", []string{`"imap://a" ("imap://b" BINARY BODYPARTSTRUCTURE) ({1+}` + "\r\nc BODY)"}},
	{"RESETKEY", []string{`INBOX INTERNAL`, ``}},
	{"SETACL", []string{`INBOX -anyone +lrs`}},
}

// FuzzArguments: whatever stands behind a command's name, what comes of it is within the bounds for which sessions are made, and an error is one of the client's.
func FuzzArguments(f *testing.F) {
	for i, c := range argued {
		for _, args := range c.args {
			f.Add(uint8(i), false, args)
			f.Add(uint8(i), true, args)
		}
	}
	const keys, depth, ranges = 7, 4, 5
	f.Fuzz(func(t *testing.T, which uint8, utf8 bool, args string) {
		name := argued[int(which)%len(argued)].name
		r := NewReader(strings.NewReader("a "+name+" "+args+"\r\n"), ReaderConfig{Limits: Limits{SearchKeys: keys, SearchDepth: depth, SetRanges: ranges}, Continue: func() error { return nil }})
		r.SetUTF8(utf8)
		cmd, err := r.ReadCommand()
		var syntax *SyntaxError
		var refused *RefusedError
		if errors.As(err, &syntax) && syntax.Text == "" || errors.As(err, &refused) && (refused.Text == "" || refused.Tag != "a") {
			t.Fatalf("%s %q is refused with %#v", name, args, err)
		}
		if err != nil {
			return
		}
		switch a := cmd.Args.(type) {
		case *SearchArgs:
			checkKey(t, &a.Key, 3*keys, 2*depth+2, ranges)
		case *SortArgs:
			checkKey(t, &a.Search.Key, 3*keys, 2*depth+2, ranges)
			if len(a.Criteria) == 0 {
				t.Fatalf("%q has no sort key", args)
			}
		case *ThreadArgs:
			checkKey(t, &a.Search.Key, 3*keys, 2*depth+2, ranges)
		case *NotifyArgs:
			if len(a.Groups) > maxNotifyGroups || a.Set == (len(a.Groups) == 0) {
				t.Fatalf("%q has %d groups", args, len(a.Groups))
			}
			for _, g := range a.Groups {
				if g.Fetch != nil && !slices.Contains(g.Events, "MESSAGENEW") {
					t.Fatalf("%q shows what is not asked for", args)
				}
			}
		case *GetMetadataArgs:
			if len(a.Entries) == 0 {
				t.Fatalf("%q asks for nothing", args)
			}
		case *SetMetadataArgs:
			if len(a.Values) == 0 {
				t.Fatalf("%q sets nothing", args)
			}
		case *ListArgs:
			if len(a.Patterns) > maxPatterns {
				t.Fatalf("%d patterns", len(a.Patterns))
			}
		}
	})
}

// checkKey counts the keys of a search, with those that words such as UNSEEN stand for, and looks how deep they are.
func checkKey(t *testing.T, key *SearchKey, keys, depth, ranges int) {
	n := 0
	var look func(*SearchKey, int)
	look = func(k *SearchKey, level int) {
		if n++; n > 2*keys || level > depth || len(k.Set.Ranges) > ranges {
			t.Fatalf("%d keys, %d levels, %d ranges", n, level, len(k.Set.Ranges))
		}
		for i := range k.Keys {
			look(&k.Keys[i], level+1)
		}
	}
	look(key, 0)
}
