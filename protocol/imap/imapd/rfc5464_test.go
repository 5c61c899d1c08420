package imapd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestMetadata(t *testing.T) {
	o := startOffice(t, an, binh)
	a := o.as(an)
	a.asks("CAPABILITY", "OK", "* CAPABILITY ... METADATA...")
	// RFC 5464 §4.3, §4.2: values as strings, literals and NIL; names without regard to case.
	a.asks(`SETMETADATA INBOX (/private/Comment "mine" /shared/comment {4+}`+"\r\nours)", "OK")
	a.asks("GETMETADATA INBOX /PRIVATE/comment", "OK", `* METADATA INBOX (/private/comment "mine")`)
	a.asks("GETMETADATA INBOX (/private/comment /shared/comment /shared/none)", "OK", `* METADATA INBOX (/private/comment "mine" /shared/comment "ours")`)
	// §4.2.1: "If there are any entries with values larger than the MAXSIZE limit, the server MUST include the METADATA LONGENTRIES response code".
	a.asks("GETMETADATA (MAXSIZE 3) INBOX (/shared/comment)", "OK [METADATA LONGENTRIES 4]")
	a.asks("GETMETADATA INBOX (MAXSIZE 3) (/shared/comment)", "OK [METADATA LONGENTRIES 4]") // as in the RFC's examples
	// §4.2.2: DEPTH.
	a.asks(`SETMETADATA INBOX (/shared/vendor/x/a "1" /shared/vendor/x/a/b "2")`, "OK")
	a.lacks("GETMETADATA INBOX /shared/vendor/x", "* METADATA ...")
	a.asks("GETMETADATA (DEPTH 1) INBOX /shared/vendor/x", "OK", `* METADATA INBOX (/shared/vendor/x/a "1")`)
	a.asks("GETMETADATA (DEPTH infinity) INBOX /shared/vendor/x", "OK", `* METADATA INBOX (/shared/vendor/x/a "1" /shared/vendor/x/a/b "2")`)
	// §3.2: "Invalid entry names result in a BAD response".
	for _, name := range []string{"/comment", "/shared//a", "/shared/a/", `"/shared/*"`, "x"} {
		a.asks("GETMETADATA INBOX "+name, "BAD")
	}
	// §4.3: "the server MUST return a tagged NO response with a "[METADATA MAXSIZE NNN]" response code", "TOOMANY", and nothing is changed.
	a.asks(fmt.Sprintf(`SETMETADATA INBOX (/shared/comment NIL /shared/long "%s")`, strings.Repeat("x", store.MaxAnnotationBytes+1)), "NO [METADATA MAXSIZE 16384]")
	var many strings.Builder
	for i := range store.MaxAnnotations {
		fmt.Fprintf(&many, " /private/vendor/n/%d x", i)
	}
	a.asks("SETMETADATA INBOX ("+strings.ReplaceAll(many.String()[1:], " x", ` "x"`)+")", "NO [METADATA TOOMANY]")
	a.asks("GETMETADATA INBOX /shared/comment", "OK", "* METADATA INBOX ...ours...")
	// §4.3: NIL removes.
	a.asks("SETMETADATA INBOX (/private/comment NIL)", "OK")
	a.lacks("GETMETADATA INBOX /private/comment", "* METADATA ...")
	// §6.2.1.2: "/shared/admin ... This entry is always read-only".
	a.asks(`GETMETADATA "" /shared/admin`, "OK", `* METADATA "" (/shared/admin "mailto:postmaster@example.test")`)
	a.asks(`SETMETADATA "" (/shared/admin "x")`, "NO [NOPERM]")
	a.asks(`SETMETADATA "" (/private/vendor/x "1")`, "OK")
	a.asks(`GETMETADATA "" /private/vendor/x`, "OK", `* METADATA "" (/private/vendor/x "1")`)

	// §3.3: private annotations are their account's; shared ones of who may read the mailbox.
	a.asks("SETACL INBOX binh lr", "OK")
	b := o.as(binh)
	b.asks("GETMETADATA "+inboxOfAn+" /shared/comment", "OK", "* METADATA "+inboxOfAn+" ...ours...")
	b.asks("SETMETADATA "+inboxOfAn+` (/shared/comment "theirs")`, "NO [NOPERM]")
	a.asks("SETACL INBOX binh +w", "OK")
	b.asks("SETMETADATA "+inboxOfAn+` (/private/comment "theirs")`, "NO [METADATA NOPRIVATE]")
	b.lacks(`GETMETADATA "" /private/vendor/x`, "* METADATA ...")
	b.asks("GETMETADATA "+`"Other Users/an@example.test/Sent" /shared/comment`, "NO [NONEXISTENT]")
}

func TestGetMetadataOfRootsAndPatterns(t *testing.T) {
	o := startOffice(t, an, binh)
	a, b := o.as(an), o.as(binh)
	a.ok("a CREATE Work/Old")
	a.ok(`a SETMETADATA INBOX (/private/comment "mine" /shared/vendor/x/colour "red")`)
	a.ok(`a SETMETADATA Work/Old (/shared/comment "old")`)
	a.ok(`a SETMETADATA Drafts (/shared/comment "hidden")`)
	both := `* METADATA INBOX (/private/comment "mine" /shared/vendor/x/colour "red")`
	a.asks(`GETMETADATA (DEPTH infinity) INBOX ("/shared" "/PRIVATE")`, "OK", both)
	a.asks(`GETMETADATA INBOX (DEPTH 1) (/shared /private)`, "OK", `* METADATA INBOX (/private/comment "mine")`)
	a.asks(`GETMETADATA (DEPTH 1) "" /shared`, "OK", `* METADATA "" (/shared/admin ...`)
	a.lacks(`GETMETADATA INBOX /private`, "* METADATA ...")
	a.asks(`GETMETADATA INBOX /privateer`, "BAD")
	a.asks(`SETMETADATA INBOX (/private "x")`, "BAD")

	const everything = `GETMETADATA (DEPTH infinity) "*" ("/shared" "/private")` // as SnappyMail sends it
	a.asks(everything, "OK", both, `* METADATA Work/Old (/shared/comment "old")`)
	a.lacks(`GETMETADATA "%" /shared/comment`, "* METADATA Work/Old ...")
	a.ok("a SETACL INBOX binh lr")
	a.ok("a SETACL Drafts binh l")
	b.asks(everything, "OK", "* METADATA "+inboxOfAn+` (/shared/vendor/x/colour "red")`)
	b.lacks(everything, "...hidden...")
}
