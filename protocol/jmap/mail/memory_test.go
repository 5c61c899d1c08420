package mail_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/membudget"
)

func serveWithin(t *testing.T, budgetBytes int64) (*jmaptest.Rig, *jmaptest.Client) {
	r := jmaptest.New(t)
	r.Memory = membudget.New(budgetBytes)
	r.Serve(mail.Module(mail.Config{Store: r.Store, Memory: r.Memory}))
	return r, r.Client("an@example.test")
}

func TestPartsTimesPropertiesIsRefused(t *testing.T) {
	r, c := serveWithin(t, 128<<20)
	r.Deliver("an@example.test", "Content-Type: multipart/mixed; boundary=b\r\n\r\n"+strings.Repeat("--b\r\n\r\nx\r\n", 9990)+"--b--\r\n")
	email := c.Call("Email/get", `{"fetchAllBodyValues": true}`).At("list/0")
	if n := len(email.At("textBody").Items()); n != 9990 {
		t.Errorf("with the default properties there are %d parts", n)
	}
	var properties []string
	for i := range 100 {
		properties = append(properties, fmt.Sprint("header:", strings.Repeat("x", 195), i))
	}
	c.Fails("requestTooLarge", "Email/get", `{"properties": ["bodyStructure"], "bodyProperties": $1}`, properties)
	c.Fails("requestTooLarge", "Email/parse", `{"blobIds": [$2], "properties": ["bodyStructure"], "bodyProperties": $1}`, properties, email.Text("blobId"))
}

func TestPartsOfEncodedMessagesAreStreamed(t *testing.T) {
	_, c := serveWithin(t, 128<<20)
	text := strings.Repeat("the innermost text\r\n", 20_000)
	message := "Subject: innermost\r\n\r\n" + text
	for _, encoding := range []string{"base64", "8bit", "base64"} {
		if encoding == "base64" {
			message = base64.StdEncoding.EncodeToString([]byte(message))
		}
		message = "Content-Type: multipart/mixed; boundary=" + encoding + "\r\n\r\n--" + encoding + "\r\n\r\nfirst\r\n--" + encoding +
			"\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: " + encoding + "\r\n\r\n" + message + "\r\n--" + encoding + "--\r\n"
	}
	innermost := c.Upload("message/rfc822", message) + "-2-0-2-0-2"
	parsed := c.Call("Email/parse", `{"blobIds": [$1]}`, innermost).At("parsed/"+innermost).Is("subject", `"innermost"`)
	if got, status := c.Download(parsed.Text("textBody/0/blobId")); status != http.StatusOK || got != text {
		t.Errorf("status %d, %d bytes", status, len(got))
	}
}

func TestLargeAnswersAreSentInPieces(t *testing.T) {
	r, c := serveWithin(t, 128<<20)
	const lines = 100_000
	for range 3 {
		r.Deliver("an@example.test", "Subject: x\r\n\r\n"+strings.Repeat("\"list\":[\r\n", lines))
	}
	for _, encoding := range []string{"", "identity"} { // without the field, the client asks for gzip
		if encoding != "" {
			c.Header.Set("Accept-Encoding", encoding)
		}
		if got := c.Call("Email/get", `{"fetchAllBodyValues": true}`).Text("list/2/bodyValues/1/value"); got != strings.Repeat("\"list\":[\n", lines) {
			t.Errorf("encoding %q: %d bytes", encoding, len(got))
		}
	}
}
