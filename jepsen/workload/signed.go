package workload

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"time"

	"github.com/emersion/go-msgauth/dkim"

	"github.com/quorumail/quorumail/jepsen/client"
)

// strangerKey signs the stranger's mail. It is no secret.
var strangerKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// StrangerZone is what the DNS must say for the stranger's mail from an address to pass SPF, DKIM and DMARC.
func StrangerZone(address string, ttlSeconds int) string {
	return fmt.Sprintf(`$ORIGIN %s.
$TTL %d
@ IN TXT "v=spf1 ip4:%s -all"
_dmarc IN TXT "v=DMARC1; p=reject"
lab._domainkey IN TXT "v=DKIM1; k=ed25519; p=%s"
`, strangerDomain, ttlSeconds, address, base64.StdEncoding.EncodeToString(strangerKey.Public().(ed25519.PublicKey)))
}

// message makes one to send. The stranger signs his where mail is checked.
func (s *sender) message(id, from string) []byte { return s.sized(id, from, s.size()) }

// sized is message with a given size.
func (s *sender) sized(id, from string, sizeBytes int) []byte {
	msg := client.Message(id, from, sizeBytes, s.rng)
	if !s.env.Checks || from != stranger {
		return msg
	}
	var signed bytes.Buffer
	if err := dkim.Sign(&signed, bytes.NewReader(msg), &dkim.SignOptions{Domain: strangerDomain, Selector: "lab", Signer: strangerKey}); err != nil {
		panic(err) // message and key are ours
	}
	return signed.Bytes()
}

// checkedTimeout is a client's usual time, and the 10 s for which a node waits for its checks before it takes a message unjudged. A client that gave up
// sooner would never hear that acknowledgement, and its last message could come in between the final reads.
const checkedTimeout = 18 * time.Second

func (e *Env) smtpOptions() client.Options {
	o := e.options()
	if e.Checks {
		o.Timeout = max(o.Timeout, checkedTimeout)
	}
	return o
}
