package main

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"io/fs"
	"net/mail"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/dev"
)

// BenchmarkWordAgainstPicture compares the CPU time until idle of messages with a Word file of
// QUORUMAIL_FILE_BYTES (12,000), and with the same file as a picture. Each file has its own text,
// which is half as long as the file. The mail arrives as in BenchmarkRealisticMix.
func BenchmarkWordAgainstPicture(b *testing.B) {
	const picture, word, warmUpMessages = "picture", "word", 2 * mixClients
	senders, sides := newMixSenders(b), []string{picture, word}
	count, fileBytes := numberFromEnv("QUORUMAIL_MESSAGES", 800), numberFromEnv("QUORUMAIL_FILE_BYTES", 12000)
	prepared := map[string][]bench.Mail{}
	c := contest{senders: senders, untilIdle: true}
	rounds := alternate(b, sides, 3, func(b *testing.B, side string, round int) outcome {
		c.load = func(accounts []bench.Account, warmUp bool) bench.Options {
			if prepared[side] == nil {
				prepared[side] = bench.Prepare(warmUpMessages+count, func(n int) bench.Mail {
					return senders.sign(b, bench.Document(1, n, accounts[n%len(accounts)].Address, fileBytes, side == picture))
				})
			}
			o := fromInternet()
			if o.Mail = prepared[side][warmUpMessages:]; warmUp {
				o.Mail = prepared[side][:warmUpMessages]
			}
			return o
		}
		got := c.measure(b, sideOurs, round)
		if side == word && !got.documentFound {
			b.Fatal("no message had a Word file")
		}
		return got
	}, c.report)
	printMedians("A Word file against a picture", sides, rounds, cpuColumn)
}

// wordFile returns the first Word file of a message from package bench, or nil.
func wordFile(m bench.Mail) []byte {
	_, rest, ok := bytes.Cut(m.Data, []byte(".docx\"\r\nContent-Transfer-Encoding: base64\r\n\r\n"))
	if !ok {
		return nil
	}
	encoded, _, _ := bytes.Cut(rest, []byte("--"))
	file, _ := base64.StdEncoding.AppendDecode(nil, encoded) // damage shows when the file is opened
	return file
}

var fourWords = regexp.MustCompile(`( \pL+){4}`)

// checkDocumentSearch requires that every node finds the last message with a Word file by the text
// of that file. It reports whether there is such a message.
func (c *clusterContestant) checkDocumentSearch(t testing.TB, sent []bench.Mail) bool {
	for _, m := range slices.Backward(sent) {
		file := wordFile(m)
		if file == nil {
			continue
		}
		archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
		if err != nil {
			t.Fatal(err)
		}
		text, err := fs.ReadFile(archive, "word/document.xml")
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := mail.ReadMessage(bytes.NewReader(m.Data))
		if err != nil {
			t.Fatal(err)
		}
		// The longest words are rare, so the message's own text does not have all four.
		words := strings.TrimSpace(slices.MaxFunc(fourWords.FindAllString(string(text), -1), func(a, b string) int { return len(a) - len(b) }))
		id := parsed.Header.Get("Message-ID")
		account := c.Accounts[slices.IndexFunc(c.Accounts, func(a dev.Account) bool { return a.Address == m.To })]
		for i, n := range c.Nodes {
			found := c.jmapAt(i, account).Call("Email/query", `{"filter": {"text": $1, "header": ["Message-ID", $2]}}`, words, id).Texts("ids")
			if len(found) != 1 {
				t.Fatalf("%s does not find %s by the words %q of its attachment", n.Name, id, words)
			}
		}
		return true
	}
	return false
}
