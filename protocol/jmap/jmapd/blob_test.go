package jmapd_test

import (
	"encoding/base64"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// RFC 8620 §6.1, §6.2.
func TestUploadComesBackToItsOwnerAlone(t *testing.T) {
	rig, c := serve(t)
	other, large := rig.Client("binh@example.test"), make([]byte, 700_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	for _, content := range []string{"", "a\nb\x00", string(large)} {
		id := c.Upload("text/plain", content)
		if got, status := c.Download(id); got != content || status != http.StatusOK {
			t.Errorf("%d bytes came back as %d (%d)", len(content), len(got), status)
		}
		for _, other.AccountID = range []string{other.Session.Text("primaryAccounts/" + jmap.Mail), c.AccountID} {
			if _, status := other.Download(id); status != http.StatusNotFound {
				t.Errorf("another user got %d", status)
			}
		}
	}
	if _, status := c.Download(jmap.BlobID{Email: rig.Deliver("binh@example.test", "Subject: private\r\n\r\n").Email}.String()); status != http.StatusNotFound {
		t.Errorf("another's message: %d", status)
	}
}

func TestPartsAreDecodedAtAnyDepth(t *testing.T) {
	_, c := serve(t)
	attach := func(content string) string {
		return "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\ntext\r\n--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
			base64.StdEncoding.EncodeToString([]byte(content)) + "\r\n--b--\r\n"
	}
	id := c.Upload("message/rfc822", attach(attach("inmost")))
	for part, want := range map[string]string{"-1": "text", "-2": attach("inmost"), "-2-0-2": "inmost", "-3": "", "-0": "", "-2-0": "", strings.Repeat("-1-0", 9) + "-1": ""} {
		if got, status := c.Download(id + part); want == "" && status != http.StatusNotFound || want != "" && got != want {
			t.Errorf("part %s: %d, %q", part, status, got)
		}
	}
}

func TestBrowsersRunNoDownload(t *testing.T) {
	_, c := serve(t)
	id := c.Upload("text/html", "<script>alert(1)</script>")
	const unknown = "application/octet-stream attachment"
	for asked, want := range map[string]string{"image/png": "image/png inline", "image/svg+xml": "image/svg+xml attachment", "text/html": "text/html attachment",
		"Text/JavaScript": unknown, "text/css": unknown, "": unknown, "image/png, text/html": unknown, "a/b\r\nSet-Cookie: x": unknown} {
		res, _ := c.Do(http.MethodGet, c.URL("downloadUrl", "blobId", id, "name", "báo giá\r\n.html", "type", asked), "", nil)
		h := res.Header
		if h.Get("Content-Type")+" "+h.Get("Content-Disposition") != want+"; filename*=utf-8''b%C3%A1o%20gi%C3%A1%0D%0A.html" ||
			h.Get("X-Content-Type-Options") != "nosniff" || !strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox;") {
			t.Errorf("%q: %v", asked, h)
		}
	}
}

// RFC 8620 §6.3.
func TestBlobCopy(t *testing.T) {
	_, c := serve(t)
	id := c.Upload("text/plain", "text")
	res := c.Call("Blob/copy", `{"fromAccountId": $1, "accountId": "A99", "blobIds": [$2, "Bff"]}`, c.AccountID, id).Is("notCopied/Bff/type", `"notFound"`)
	c.Call("Blob/get", `{"accountId": "A99", "ids": [$1]}`, res.Text("copied/"+id)).Is("list/0/data:asText", `"text"`)
	c.Fails("fromAccountNotFound", "Blob/copy", `{"fromAccountId": "A98", "blobIds": []}`)
}

const fox = "The quick brown fox jumped over the lazy dog."

// RFC 9404 §4.1.2.
func TestBlobUploadJoinsSources(t *testing.T) {
	_, c := serve(t)
	c.Calls(`[["Blob/upload", {"create": {"fox": {"data": [{"data:asText": $1}]}, "cat": {"type": "text/plain", "data": [{"data:asText": "How"},
		{"blobId": "#fox", "length": 7, "offset": 3}, {"data:asText": "was t"}, {"blobId": "#fox", "length": 1, "offset": 1}, {"data:asBase64": "YXQ/"}]}}}, "1"],
		["Blob/get", {"ids": ["#cat"]}, "2"]]`, fox).Is("0/1/created/cat/size", "19").Is("1/1/list/0/data:asText", `"How quick was that?"`)
	id := c.Upload("text/plain", fox)
	for _, source := range []string{`{}`, `{"data:asBase64": "?"}`, `{"data:asText": "", "blobId": $1}`, `{"blobId": "#b"}`, `{"blobId": $1, "offset": 46}`,
		`{"blobId": $1, "length": 46}`, strings.Repeat(`{"blobId": $1}, `, 64) + `{"blobId": $1}`} {
		c.Call("Blob/upload", `{"create": {"b": {"data": [`+source+`]}}}`, id).Is("notCreated/b/type", `"invalidProperties"`)
	}
	large := c.Upload("text/plain", strings.Repeat("a", 9<<20))
	c.Call("Blob/upload", `{"create": {"b": {"data": [`+strings.Repeat(`{"blobId": $1}, `, 6)+`{"blobId": $1}]}}}`, large).Is("notCreated/b/type", `"tooLarge"`)
	c.Fails("requestTooLarge", "Blob/get", `{"ids": [$1]}`, large)
}

// RFC 9404 §4.2.1, §4.2.2.
func TestBlobGetGivesRangesAndDigests(t *testing.T) {
	_, c := serve(t)
	id, binary := c.Upload("text/plain", fox), c.Upload("text/plain", "a\x81")
	for args, want := range map[string]string{
		`"ids": [$1], "properties": ["data:asText", "digest:sha", "digest:sha-256", "size"], "offset": 4, "length": 9`: `{"id": $1, "size": 45,
			"data:asText": "quick bro", "digest:sha": "QiRAPtfyX8K6tm1iOAtZ87Xj3Ww=", "digest:sha-256": "gdg9INW7lwHK6OQ9u0dwDz2ZY/gubi0En0xlFpKt0OA="}`,
		`"ids": [$1], "offset": 41, "length": 100`:   `{"id": $1, "size": 45, "data:asText": "dog.", "isTruncated": true}`,
		`"ids": [$1], "offset": 50`:                  `{"id": $1, "size": 45, "data:asText": "", "isTruncated": true}`,
		`"ids": [$2]`:                                `{"id": $2, "size": 2, "data:asBase64": "YYE=", "isEncodingProblem": true}`,
		`"ids": [$2], "properties": ["data:asText"]`: `{"id": $2, "data:asText": null, "isEncodingProblem": true}`,
	} {
		c.Call("Blob/get", "{"+args+"}", id, binary).Is("list/0", want, id, binary)
	}
	c.Call("Blob/get", `{"ids": ["not-a-blob"]}`).Is("notFound", `["not-a-blob"]`)
	c.Fails("invalidArguments", "Blob/get", `{"ids": [], "properties": ["digest:md5"]}`)
}

// RFC 9404 §4.3.
func TestBlobLookup(t *testing.T) {
	_, c := serve(t)
	c.Call("Blob/lookup", `{"typeNames": ["Email"], "ids": ["B1", "B2"]}`).Is("list/*/matchedIds", `[{"Email": ["E1"]}, {"Email": []}]`)
	c.Fails("unknownDataType", "Blob/lookup", `{"typeNames": ["Quota"], "ids": []}`)
	c.Using = []string{jmap.Blob}
	c.Fails("unknownDataType", "Blob/lookup", `{"typeNames": ["Email"], "ids": []}`)
}
