package dmarc_test

import (
	"fmt"

	"github.com/quorumail/quorumail/protocol/dmarc"
)

func Example() {
	record, ok := dmarc.ParseRecord("v=DMARC1; p=reject; adkim=s; rua=mailto:reports@example.org")
	fmt.Println(ok, record.Policy, record.StrictDKIM, record.Reports)
	// Output: true reject true [reports@example.org]
}
