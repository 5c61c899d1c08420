package imapd

import (
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/internal/mimetest"
)

func TestSearchCoversReportParts(t *testing.T) {
	a := startOffice(t, an).as(an)
	a.ok("a SELECT INBOX")
	for i, kind := range []string{"message/delivery-status", "message/disposition-notification", "message/feedback-report", "text/rfc822-headers",
		"message/global-delivery-status", "message/global-disposition-notification", "message/global-headers"} {
		a.appendMessage("INBOX", mimetest.Mixed(mimetest.Part(kind, fmt.Sprintf("Final-Recipient: rfc822; người%d@far.test\r\n", i))))
		for _, key := range []string{"BODY", "TEXT"} {
			a.asks(fmt.Sprintf(`SEARCH CHARSET UTF-8 %s "người%d@"`, key, i), "OK", fmt.Sprintf("* SEARCH %d", i+1))
		}
	}
}

func TestPreviewAndSearchOfSignedText(t *testing.T) {
	a := startOffice(t, an).as(an)
	signed := mimetest.Signed("Content-Type: text/plain\r\n\r\nThe contract is signed.\r\n", 16)
	a.appendMessage("INBOX", mimetest.Part("application/pkcs7-mime; smime-type=signed-data", signed))
	a.ok("a SELECT INBOX")
	a.asks("FETCH 1 PREVIEW", "OK", `* 1 FETCH (PREVIEW "The contract is signed.")`)
	a.asks("SEARCH BODY contract", "OK", "* SEARCH 1")
}
