package imap_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
)

// A Reader parses the commands of a client.
func Example() {
	client := imap.NewReader(strings.NewReader("a1 uid fetch 1:3,7 (FLAGS)\r\n"), imap.ReaderConfig{})
	command, err := client.ReadCommand()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(command.Tag, command.Name, command.UID, command.Args.(*imap.FetchArgs).Set)
	// Output: a1 FETCH true 1:3,7
}
