package email

import (
	"strings"
	"testing"
)

func TestHeadersDoNotSwellAnAnswer(t *testing.T) {
	part := "--b\r\n" + strings.Repeat("a:\r\n", 10_000) + "\r\n\r\n"
	m := stored("Subject: hi\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n" + strings.Repeat(part, 20) + "--b--\r\n")
	got := get(t, m, Args{BodyProperties: []string{"headers", "header:a:all", "header:A:all"}}, "bodyStructure", "subject")
	if n := len(got["bodyStructure"]); n > 2<<20 {
		t.Errorf("%d bytes for a message of %d", n, m.Summary.RawBytes)
	}
	sameJSON(t, "subject", got["subject"], `"hi"`)
}

func TestLargeStructureIsRefusedBeforeItIsCopied(t *testing.T) {
	structure := strings.Repeat(`{"subParts":[`, 5) + `{"blobId":"B1","size":"` + strings.Repeat("x", 1<<20) + `"}` + strings.Repeat(`]}`, 5)
	if _, err := ParseDraft(object{"bodyStructure": []byte(structure)}); err == nil || !strings.Contains(err.Error(), "bytes of JSON") {
		t.Errorf("got %v", err)
	}
}
