//go:build linux

package containertest

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

// pipe runs a command in the container with the given standard input, and returns its output.
func (c *container) pipe(stdin, command string) string {
	c.t.Helper()
	cmd := c.command(strings.Fields(command)...)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

func (c *container) checkJSONLog() {
	c.t.Helper()
	for line := range strings.Lines(c.log()) {
		if !json.Valid([]byte(line)) {
			c.t.Errorf("a log line is not JSON: %s", line)
		}
	}
}

func (c *container) checkApply() {
	c.pipe("accounts: [an@example.org]", "quorumail apply - --yes --passwords /var/lib/quorumail/passwords.csv")
	c.expect("account list", 0, "an@example.org")
}

// checkSendmailAndSearch covers the image's links, and the child process that reads documents.
func (c *container) checkSendmailAndSearch() {
	var docx bytes.Buffer
	archive := zip.NewWriter(&docx)
	part, err := archive.Create("word/document.xml")
	must(c.t, err)
	fmt.Fprint(part, `<w:document xmlns:w="http://schemas.openxmlformats.org/wordprocessingml/2006/main"><w:p><w:t>zanzibar</w:t></w:p></w:document>`)
	must(c.t, archive.Close())
	c.pipe("Content-Type: application/octet-stream; name=a.docx\nContent-Transfer-Encoding: base64\n\n"+
		base64.StdEncoding.EncodeToString(docx.Bytes()), "sendmail root")

	const mail = "urn:ietf:params:jmap:mail"
	var session struct {
		APIURL          string
		PrimaryAccounts map[string]string
	}
	c.jmap(http.MethodGet, "https://mail.example.org/.well-known/jmap", "", &session)
	query := fmt.Sprintf(`{"using": ["urn:ietf:params:jmap:core", %q], "methodCalls": [["Email/query",
		{"accountId": %q, "filter": {"text": "zanzibar"}, "calculateTotal": true}, "a"]]}`, mail, session.PrimaryAccounts[mail])
	eventually(c.t, func() error {
		var found json.RawMessage
		c.jmap(http.MethodPost, session.APIURL, query, &found)
		if queue := c.pipe("", "mailq"); !bytes.Contains(found, []byte(`"total":1`)) || queue != "Mail queue is empty\n" {
			return fmt.Errorf("search: %s; mailq: %s", found, queue)
		}
		return nil
	})
}

func (c *container) jmap(method, url, body string, result any) {
	c.t.Helper()
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	must(c.t, err)
	request.SetBasicAuth(account, password)
	request.Header.Set("Content-Type", "application/json")
	conn := c.dialTLS("443")
	defer conn.Close()
	must(c.t, request.Write(conn))
	response, err := http.ReadResponse(bufio.NewReader(conn), request)
	must(c.t, err)
	defer response.Body.Close()
	must(c.t, json.NewDecoder(response.Body).Decode(result))
}
