package join

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
)

// Token is a decoded join token. It locates and authenticates the cluster, and admits one node.
type Token struct {
	Addresses []string `json:"a"`
	Pin       string   `json:"p"` // fingerprint of the CA certificate, in hex
	Secret    string   `json:"s"`
	Domain    string   `json:"d,omitempty"` // of the inviting node's hostname; a default for the new node
	FrontEnd  bool     `json:"f,omitempty"` // a hint only: the cluster derives the role from the secret
	Role      string   `json:"r,omitempty"` // "witness" or "replica"; also a hint only
}

const tokenPrefix = "qm1-"

func (i Token) encode() (string, error) {
	raw, err := json.Marshal(i)
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(raw), err
}

// ParseToken decodes a join token and the CA fingerprint in it.
func ParseToken(s string) (i Token, pin [32]byte, err error) {
	body, ok := strings.CutPrefix(strings.TrimSpace(s), tokenPrefix)
	raw, derr := base64.RawURLEncoding.DecodeString(body)
	if !ok || derr != nil || json.Unmarshal(raw, &i) != nil || len(i.Addresses) == 0 {
		return i, pin, errors.New(`not a valid join token: create one with "quorumail invite" on a node of the cluster`)
	}
	p, err := hex.DecodeString(i.Pin)
	if err != nil || len(p) != len(pin) {
		return i, pin, errors.New("the join token is damaged: copy the whole token, or create a new one")
	}
	return i, [32]byte(p), nil
}
