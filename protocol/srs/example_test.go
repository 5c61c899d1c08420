package srs_test

import (
	"fmt"
	"log"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/srs"
)

// Forwarded mail gets a return address in our domain. A bounce to it leads back to the sender.
func Example() {
	key := srs.Key("a secret that all nodes share")
	returnAddress, err := key.Forward(smtp.Address{Local: "an", Domain: "example.net"}, "example.org", time.Now())
	if err != nil {
		log.Fatal(err)
	}
	sender, err := key.Reverse(returnAddress, time.Now())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(returnAddress.Domain, sender)
	// Output: example.org an@example.net
}
