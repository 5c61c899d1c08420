package imapd

import "testing"

// rev2 logs in, enables IMAP4rev2 and puts two messages into INBOX.
const rev2 = `-- login
C: r1 ENABLE IMAP4rev2
S: * ENABLED IMAP4rev2
S: r1 OK ...
C: r2 APPEND INBOX (\Seen) {14+}
C: Subject: A
C: 
C: 
S: r2 OK ...
C: r3 APPEND INBOX {14+}
C: Subject: B
C: 
C: 
S: r3 OK ...
`

// What ENABLE IMAP4rev2 changes, in the order of RFC 9051, appendix E.
func TestRFC9051(t *testing.T) {
	checkSentences(t, []sentence{
		// "4. SEARCH command now requires to return the ESEARCH response".
		{"E.4 SEARCH", rev2 + selectRev2 + `C: a SEARCH ALL
S: * ESEARCH (TAG "a") ALL 1:2
S: a OK ...
C: b UID SEARCH UNSEEN
S: * ESEARCH (TAG "b") UID ALL 2
S: b OK ...
C: c SEARCH SUBJECT nothing
S: * ESEARCH (TAG "c")
S: c OK ...
C: d SEARCH RETURN (COUNT) ALL
S: * ESEARCH (TAG "d") COUNT 2
S: d OK ...
C: e SEARCH CHARSET UTF-8 SUBJECT "b"
S: * ESEARCH (TAG "e") ALL 2
S: e OK ...`},
		// "10. SELECT/EXAMINE are now required to return an untagged LIST response." "11. UNSEEN response code on SELECT/EXAMINE is now deprecated." "12. RECENT
		// response on SELECT/EXAMINE, \Recent flag [...] deprecated."
		{"E.10 SELECT", rev2 + selectRev2 + `C: a FETCH 1:2 FLAGS
S: * 1 FETCH (FLAGS (\Seen))
S: * 2 FETCH (FLAGS ())
S: a OK ...
C: b APPEND INBOX {4+}
C: a: 1
S: * 3 EXISTS
S: b OK ...
C: c SEARCH NEW
S: * ESEARCH (TAG "c")
S: c OK ...`},
		// "16. Mailbox names and message headers now allow for UTF-8." §6.3.9.7: the name that was given, where it is not in the normal form.
		{"E.16 names in UTF-8", rev2 + `C: a CREATE "Hóa đơn"
S: a OK [MAILBOXID ...
C: b LIST "" H*
S: * LIST (\HasNoChildren) "/" "Hóa đơn"
S: b OK ...
C: c EXAMINE "Hóa đơn"
S: * FLAGS ...
S: * OK [PERMANENTFLAGS ()] ...
S: * 0 EXISTS
S: * OK [UIDVALIDITY ...
S: * OK [UIDNEXT 1] ...
S: * OK [HIGHESTMODSEQ ...
S: * OK [MAILBOXID ...
S: * LIST (\HasNoChildren) "/" "Hóa đơn" ("OLDNAME" ("Hóa đơn"))
S: c OK [READ-ONLY] ...
C: d CREATE "A&B"
S: d OK ...
C: e STATUS "A&B" (MESSAGES)
S: * STATUS ...A&B... (MESSAGES 0)
S: e OK ...`},
		// Appendix A: nothing changes for a client that has not enabled it.
		{"A without ENABLE", three + `C: a SEARCH ALL
S: * SEARCH 1 2 3
S: a OK ...`},
	})
}

const selectRev2 = `C: s SELECT INBOX
S: * FLAGS ...
S: * OK [PERMANENTFLAGS ...
S: * 2 EXISTS
S: * OK [UIDVALIDITY ...
S: * OK [UIDNEXT ...
S: * OK [HIGHESTMODSEQ ...
S: * OK [MAILBOXID ...
S: * LIST (\HasNoChildren) "/" INBOX
S: s OK [READ-WRITE] ...
`

func TestMessageAttributes(t *testing.T) {
	checkSentences(t, []sentence{
		// RFC 8970 §3.2: "In such cases, the server MUST return a zero-length string." "A server MUST NOT return NIL to a FETCH PREVIEW request made without the
		// LAZY modifier."
		{"RFC 8970 PREVIEW", three + `C: a APPEND INBOX {31+}
C: Subject: D
C: 
C: Two   words
C: more
S: * 4 EXISTS
S: * ... RECENT
S: a OK ...
C: b FETCH 3:4 (PREVIEW)
S: * 3 FETCH (PREVIEW "")
S: * 4 FETCH (PREVIEW "Two words more")
S: b OK ...
C: c FETCH 4 (UID PREVIEW (LAZY))
S: * 4 FETCH (UID 4 PREVIEW "Two words more")
S: c OK ...`},
		// RFC 8514 §4.2, §4.3. "this date and time value cannot be set arbitrarily when a message is delivered by the IMAP APPEND command".
		{"RFC 8514 SAVEDATE", three + `C: a FETCH 2 (INTERNALDATE SAVEDATE)
S: * 2 FETCH (INTERNALDATE " 2-Feb-2024 03:04:05 +0700" SAVEDATE "14-Mar-2026 15:09:26 +0000")
S: a OK ...
C: b SEARCH SAVEDON 14-Mar-2026 SAVEDSINCE 14-Mar-2026 SAVEDATESUPPORTED
S: * SEARCH 1 2 3
S: b OK ...
C: c SEARCH SAVEDBEFORE 14-Mar-2026
S: * SEARCH
S: c OK ...`},
		// RFC 8474 §4.1: "MUST include the MAILBOXID response code in the tagged OK response to all successful CREATE commands". §4.3, and §4: "MUST keep the same
		// MAILBOXID for the source and destination when renaming a mailbox".
		{"RFC 8474 MAILBOXID", `-- login
C: a CREATE new/
S: a OK [MAILBOXID (M5)] ...
C: b RENAME new old
S: b OK ...
C: c STATUS old (MAILBOXID)
S: * STATUS old (MAILBOXID (M5))
S: c OK ...
C: d CREATE old
S: d NO [ALREADYEXISTS] ...`},
		// RFC 8474 §5.1: "MUST return the same EMAILID as the source message for the matching destination message in the COPYUID pairing". §5.2: so with THREADID.
		{"RFC 8474 EMAILID and THREADID", three + `C: a COPY 1 INBOX
S: * 4 EXISTS
S: * ... RECENT
S: a OK ...
C: b FETCH 1,4 (EMAILID THREADID)
S: * 1 FETCH (EMAILID (E5) THREADID (T5))
S: * 4 FETCH (EMAILID (E5) THREADID (T5))
S: b OK ...
C: c SEARCH EMAILID E5 THREADID T5
S: * SEARCH 1 4
S: c OK ...
C: d SEARCH OR EMAILID e5 THREADID E5
S: * SEARCH
S: d OK ...`},
		// RFC 9394 §3.1, §3.3, §3.4.
		{"RFC 9394 PARTIAL", three + `C: a SEARCH RETURN (PARTIAL -1:-2) ALL
S: * ESEARCH (TAG "a") PARTIAL (-1:-2 2:3)
S: a OK ...
C: b UID SEARCH RETURN (PARTIAL 3:9 COUNT) ALL
S: * ESEARCH (TAG "b") UID COUNT 3 PARTIAL (3:9 3)
S: b OK ...
C: c SEARCH RETURN (PARTIAL 4:9) ALL
S: * ESEARCH (TAG "c") PARTIAL (4:9 NIL)
S: c OK ...
C: d SEARCH RETURN (PARTIAL 1:2 ALL) ALL
S: d BAD ...
C: e UID FETCH 1:* (FLAGS) (PARTIAL -1:-1)
S: * 3 FETCH (UID 3 FLAGS (\Recent))
S: e OK ...
C: f FETCH 1:* (FLAGS) (PARTIAL 1:1)
S: f BAD ...
C: g SEARCH RETURN (SAVE PARTIAL 1:1 MAX) ALL
S: * ESEARCH (TAG "g") MAX 3 PARTIAL (1:1 1)
S: g OK ...
C: h SEARCH $
S: * SEARCH 1 3
S: h OK ...
C: i SEARCH RETURN (SAVE PARTIAL 1:1 COUNT) ALL
S: * ESEARCH (TAG "i") COUNT 3 PARTIAL (1:1 1)
S: i OK ...
C: j SEARCH $
S: * SEARCH 1 2 3
S: j OK ...
C: k UID FETCH 1:* (FLAGS) (PARTIAL -1:-2 CHANGEDSINCE 3)
S: * OK [HIGHESTMODSEQ ...
S: * 3 FETCH (UID 3 MODSEQ (4) FLAGS (\Recent))
S: k OK ...`},
		// RFC 9051 §7.5.2, addr-adl: the source route.
		{"a source route", `-- login
C: a APPEND INBOX {50+}
C: From: An <@a.test,@b.test:an@c.test>
C: Subject: x
C: 
S: a OK ...
C: b EXAMINE INBOX
S: * FLAGS ...
S: * OK [PERMANENTFLAGS ...
S: * 1 EXISTS
S: * 1 RECENT
S: * OK [UNSEEN ...
S: * OK [UIDVALIDITY ...
S: * OK [UIDNEXT ...
S: * OK [HIGHESTMODSEQ ...
S: * OK [MAILBOXID ...
S: b OK ...
C: c FETCH 1 ENVELOPE
S: * 1 FETCH (ENVELOPE (NIL "x" (("An" "@a.test,@b.test" "an" "c.test")) ...
S: c OK ...`},
		// RFC 7162 §3.2.4: UID and MODSEQ in what "a FETCH/UID FETCH that implicitly set the \Seen flag" answers.
		{"RFC 7162 3.2.4 FETCH that sets Seen", three + `C: a STATUS INBOX (HIGHESTMODSEQ)
S: * OK [HIGHESTMODSEQ ...
S: * STATUS ...
S: a OK ...
C: b FETCH 1 BODY[TEXT]
S: * 1 FETCH (MODSEQ (5) BODY[TEXT] ... UID 1 FLAGS (\Seen \Recent))
S: b OK ...`},
	})
}
