package identity

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/store/durable"
)

// nextFile holds new credentials, whole, while their files are written one by one. As long as it is there, it counts and they do not.
const nextFile = "node.next"

// Replace is Save for a node that exists: after a crash it has the old credentials or the new, never the key of one and the certificate of the other.
func (c Credentials) Replace(dataDir string) error {
	if err := durable.WriteJSON(filepath.Join(dataDir, nextFile), c); err != nil {
		return err
	}
	return c.Save(dataDir)
}

// Replacing tells whether a Replace was cut off.
func Replacing(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, nextFile))
	return !errors.Is(err, os.ErrNotExist)
}

func loadNext(dataDir string) (c Credentials, err error) {
	if err := durable.ReadJSON(filepath.Join(dataDir, nextFile), &c); err != nil {
		return c, fmt.Errorf("read %s: %w", nextFile, err)
	}
	return c, nil
}

// Pins are the fingerprints, as invites carry them, of the cluster's authority and of up to transport.MaxFormerCAs before it.
func (c Credentials) Pins() (pins []string, err error) {
	all, err := transport.ParseCertificates(slices.Concat(c.CA, c.Cert))
	for _, cert := range all {
		if pin := fmt.Sprintf("%x", sha256.Sum256(cert.Raw)); transport.IsRoot(cert) && !slices.Contains(pins, pin) {
			pins = append(pins, pin)
		}
	}
	return pins, err
}
