package sieve_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/quorumail/quorumail/protocol/sieve"
)

// Run returns what a script wants done. Carrying out the actions is up to the caller.
func Example() {
	script, err := sieve.Compile("main", `require "fileinto";
		if header :contains "subject" "invoice" { fileinto "Accounting"; }`)
	if err != nil {
		log.Fatal(err)
	}
	raw := strings.NewReader("Subject: Invoice 42\r\n\r\nPlease pay.\r\n")
	result, err := sieve.Run(sieve.Input{Message: sieve.NewMessage(raw, raw.Size()), To: "an@example.org"}, script)
	if err != nil {
		log.Fatal(err)
	}
	for _, action := range result.Actions {
		fmt.Println(action.Kind, action.Mailbox)
	}
	// Output: fileinto Accounting
}
