package imapd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store/storepb"
)

const withAttachment = "Subject: report\r\nTo: binh@example.test\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n" +
	"--b\r\n\r\nsee the file\r\n" +
	"--b\r\nContent-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n\r\nJVBERgAx\r\n" +
	"--b\r\nContent-Transfer-Encoding: x-uuencode\r\n\r\nbegin\r\n--b--\r\n"

func textPart(s string) string { return fmt.Sprintf("TEXT {%d+}\r\n%s", len(s), s) }

func TestCatenateJoinsTextAndURLs(t *testing.T) {
	o := startOffice(t, an)
	a := o.as(an)
	a.ok(`a CREATE "H&APM-a &AREBoQ-n"`)
	a.appendMessage(`"H&APM-a &AREBoQ-n"`, withAttachment)
	const source = `URL "/H%C3%B3a%20%C4%91%C6%A1n/;UID=1`
	a.ok("a SELECT Drafts")
	for parts, want := range map[string]string{
		source + `/;SECTION=HEADER.FIELDS%20(to)" ` + source + `/;SECTION=1"`:     `To: binh@example.test\r\n\r\nsee the file`,
		source + `/;SECTION=2.MIME/;PARTIAL=0.31" ` + textPart("\nbare\n"):        `Content-Type: application/pdf\r\n\r\nbare\r\n`,
		source + `/;PARTIAL=0.16" ` + textPart("\n\r") + " " + textPart("\nx"):    `Subject: report\r\n\r\nx`,
		textPart("A: b\n\n") + " TEXT ~{2+}\r\n\nx " + source + `/;PARTIAL=9999"`: `A: b\r\n\r\n\nx`,
	} {
		a.asks(`APPEND Drafts (\Draft) CATENATE (`+parts+")", "OK [APPENDUID")
		a.asks("FETCH * (FLAGS BODY.PEEK[])", "OK", `* ... FETCH (FLAGS (\Draft...) BODY[] {...}\r\n`+want+")")
	}
	// REPLACE can reuse the message that it replaces, named relative to the selected mailbox.
	a.appendMessage("Drafts", hello)
	a.asks(`UID REPLACE 5 Drafts CATENATE (URL ";UID=5" `+textPart("more\r\n")+")", "OK", "* 5 EXPUNGE")
	a.asks("UID FETCH 6 BODY.PEEK[TEXT]", "OK", `* 5 FETCH (UID 6 BODY[TEXT] {13}\r\nhello\r\nmore\r\n)`)
	a.asks(`STATUS "H&APM-a &AREBoQ-n" (UNSEEN)`, "OK", "... (UNSEEN 1)")
}

func TestCatenateNeedsTheRightToRead(t *testing.T) {
	o := startOffice(t, an, binh)
	a, b := o.as(an), o.as(binh)
	a.appendMessage("INBOX", hello)
	b.appendMessage("INBOX", hello)
	const other = "/Other%20Users/an@example.test/;UID=1"
	refused := func(url, text string) {
		t.Helper()
		b.asks(`APPEND Drafts {1+}`+"\r\n"+`x CATENATE (URL "`+url+`" `+textPart("x LOGOUT\r\n")+")", "NO [BADURL "+url+"] Invalid URL: "+text)
	}
	refused(other, "no such mailbox or message")
	refused("/INBOX/;UID=2", "no such mailbox or message")
	refused("/INBOX;UIDVALIDITY=4000000000/;UID=1", "the mailbox has another UIDVALIDITY")
	refused("/INBOX/;UID=1/;SECTION=3", "the message has no such part")
	refused(";UID=1", "the URL names no mailbox")
	refused("imap://binh@far.test/INBOX/;UID=1", "an absolute URL requires URLAUTH")
	b.asks("STATUS Drafts (MESSAGES)", "OK", "* STATUS Drafts (MESSAGES 0)")

	a.ok("a SETACL INBOX binh lr")
	b.asks(`APPEND Drafts CATENATE (URL "`+other+`")`, "OK")
	b.ok("b SELECT " + inboxOfAn)
	a.ok("a SETACL INBOX binh l")
	refused(other, "permission denied")
	refused(";UID=1", "permission denied")
}

func TestCatenateIsBoundedBeforeItExpands(t *testing.T) {
	o := startOfficeWith(t, func(c *Config) { c.Limits.MessageBytes = 2500 }, an)
	a := o.as(an)
	a.appendMessage("INBOX", hello+strings.Repeat("x", 1000-len(hello)))
	const url = `URL "/INBOX/;UID=1"`
	a.asks("APPEND Drafts CATENATE ("+url+" "+url+" "+url+")", "NO [TOOBIG]")
	a.asks("APPEND Drafts CATENATE ("+url+" "+url+" TEXT {501}", "NO [TOOBIG]") // without a continuation
	a.asks("APPEND Drafts CATENATE ("+strings.Repeat("TEXT {0+}\r\n ", maxCatenateParts)+url+")", "NO [LIMIT]")
	a.asks("APPEND Drafts CATENATE (TEXT {0+}\r\n)", "NO [CANNOT]")

	v := o.state.Alone.View()
	account, err := v.AccountByAddress(an)
	if v.Close(); err != nil {
		t.Fatal(err)
	}
	account.QuotaBytes = 1500
	o.state.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: account}}})
	a.asks("APPEND Drafts CATENATE ("+url+" "+url+" TEXT {1}", "NO [OVERQUOTA]") // likewise
	a.ok("a SELECT INBOX")
	a.asks("REPLACE 1 INBOX CATENATE ("+url+" "+textPart("more")+")", "OK")
}
