package renewal

import (
	"crypto/tls"
	"encoding/pem"
	"sync"
	"time"
)

// shown spares each handshake the reading of the record and the opening of the key.
type shown struct {
	mu          sync.Mutex
	read        time.Time // when the rest was; guarded by mu, as the rest is
	on          bool
	chain       string
	certificate *tls.Certificate // of chain
	keys        [][]byte
}

func (c *shown) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = time.Time{}
}

// Certificate is the one to show; nil: there is none. It needs no majority. One that has run out is shown on while a new one is expected, for DANE takes it
// all the same (RFC 7672 §3.1.1).
func (s *Service) Certificate() *tls.Certificate {
	s.shown.mu.Lock()
	defer s.shown.mu.Unlock()
	s.refresh()
	if c := s.shown.certificate; c != nil && (s.shown.on || s.cfg.Now().Before(c.Leaf.NotAfter)) {
		return c
	}
	return nil
}

// PublicKeys are the SubjectPublicKeyInfo of the certificate's key and of the next one.
func (s *Service) PublicKeys() [][]byte {
	s.shown.mu.Lock()
	defer s.shown.mu.Unlock()
	s.refresh()
	return s.shown.keys
}

// refresh keeps the certificate of before when the record or the key cannot be read; findings tell of both. The caller holds the lock.
func (s *Service) refresh() {
	c := &s.shown
	if time.Since(c.read) < lookEvery {
		return
	}
	c.read = time.Now()
	r, err := s.local()
	if err != nil {
		return
	}
	c.on, c.keys = r.On, nil
	for _, k := range r.keys() {
		c.keys = append(c.keys, k.Public)
	}
	if r.Chain == c.chain {
		return
	}
	if next, err := s.keyPair(r); err == nil {
		if c.chain, c.certificate = r.Chain, next; next != nil {
			s.cfg.Logger.Info("loaded an ACME certificate", "until", next.Leaf.NotAfter)
		}
	}
}

// keys are those that are shown, or will be.
func (r *record) keys() (keys []*sealedKey) {
	if r.On || r.leaf != nil {
		keys = append(keys, r.Key)
	}
	if r.On && r.NextKey != nil {
		keys = append(keys, r.NextKey)
	}
	return keys
}

func (s *Service) keyPair(r *record) (*tls.Certificate, error) {
	if r.leaf == nil {
		return nil, nil
	}
	key, err := s.openKey(keySeal, r.Key)
	if err != nil {
		return nil, err
	}
	c := &tls.Certificate{PrivateKey: key, Leaf: r.leaf}
	for block, rest := pem.Decode([]byte(r.Chain)); block != nil; block, rest = pem.Decode(rest) {
		c.Certificate = append(c.Certificate, block.Bytes)
	}
	return c, nil
}
