package trust

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Pins returns the fingerprints, in hex, of the CAs that a state knows as its cluster's. A join token
// of that cluster has one of them, unless the CA was rotated later.
func Pins(v *state.View) ([]string, error) {
	certs, err := v.Secret(identity.CACertSecret)
	if err != nil {
		return nil, fmt.Errorf("read the cluster's CA: %w", err)
	}
	row, err := rotations.Get(v, record.Site, recordKey)
	if err != nil {
		return nil, err
	}
	if founding, r := sha256.Sum256(certs), row.Value; bytes.Equal(r.Founding, founding[:]) {
		if certs = r.Signer.Lineage; r.Other != nil {
			certs = append(certs, r.Other.Lineage...)
		}
	}
	return identity.Credentials{CA: certs}.Pins()
}
