package smtp_test

import (
	"fmt"
	"log"

	"github.com/quorumail/quorumail/protocol/smtp"
)

func Example() {
	address, parameters, err := smtp.ParsePath("<An+Invoices@Example.ORG> NOTIFY=NEVER")
	if err != nil {
		log.Fatal(err)
	}
	mailbox, detail, _ := address.SplitDetail("+")
	fmt.Printf("%s %s %q\n", mailbox.Canonical(), detail, parameters)
	// Output: an@example.org Invoices " NOTIFY=NEVER"
}
