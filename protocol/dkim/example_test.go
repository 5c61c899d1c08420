package dkim_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"strings"

	"github.com/quorumail/quorumail/protocol/dkim"
)

// txtRecords stands in for the DNS.
type txtRecords map[string][]string

func (r txtRecords) Texts(_ context.Context, name string) ([]string, error) { return r[name], nil }

// Sign a message, and verify the signature with the published key.
func Example() {
	ctx := context.Background()
	message := "From: an@example.org\r\nSubject: Hello\r\n\r\nHello.\r\n"
	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(message)), nil }
	key, err := dkim.GenerateEd25519("example.org", "s1")
	if err != nil {
		log.Fatal(err)
	}
	signature, err := dkim.Sign(ctx, []dkim.Key{key}, open)
	if err != nil {
		log.Fatal(err)
	}
	message = string(signature) + message

	record, err := key.Record()
	if err != nil {
		log.Fatal(err)
	}
	received, _, err := dkim.ReadMessage(open)
	if err != nil {
		log.Fatal(err)
	}
	results, err := received.Verify(ctx, txtRecords{"s1._domainkey.example.org": {record.Value}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Value, results[0].Domain)
	// Output: pass example.org
}
