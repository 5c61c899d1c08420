package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Standard Webhooks, "Signature scheme".
const (
	secretPrefix   = "whsec_"
	minSecretBytes = 24
	maxSecretBytes = 64
)

// sign returns the webhook-signature header, with one signature for each secret.
func sign(secrets [][]byte, id, timestamp string, body []byte) string {
	var signatures []string
	for _, secret := range secrets {
		mac := hmac.New(sha256.New, secret)
		fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	return strings.Join(signatures, " ")
}

func formatSecret(secret []byte) string {
	return secretPrefix + base64.StdEncoding.EncodeToString(secret)
}

func parseSecret(text string) ([]byte, error) {
	text = strings.TrimPrefix(strings.TrimSpace(text), secretPrefix)
	secret, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil || len(secret) < minSecretBytes || len(secret) > maxSecretBytes {
		return nil, store.Errorf(store.ErrInvalid, "the secret must be %s followed by %d to %d bytes in base64",
			secretPrefix, minSecretBytes, maxSecretBytes)
	}
	return secret, nil
}

// The names under which a webhook's secrets are encrypted. They are stored data.
func urlSealName(h *storepb.Webhook) string    { return "webhook/" + h.Name + "/url" }
func secretSealName(h *storepb.Webhook) string { return "webhook/" + h.Name + "/secret" }

// Sealed lists the encrypted secrets, so that a restore can tell which of them it cannot decrypt.
func Sealed(v *state.View) (secrets []seal.Secret, err error) {
	hooks, err := v.Webhooks()
	for _, h := range hooks {
		secrets = append(secrets,
			seal.Secret{What: "the URL of the webhook " + h.Name, Name: urlSealName(h), Sealed: h.SealedUrl},
			seal.Secret{What: "the signing secret of the webhook " + h.Name, Name: secretSealName(h), Sealed: h.SealedSecret})
	}
	return secrets, err
}
