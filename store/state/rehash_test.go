package state

import (
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Nodes of format 8 refuse to rehash a credential without a stamp, and read only one verifier.
func TestAddedVerifiersNeedFormat9(t *testing.T) {
	for name, tc := range map[string]struct {
		put  *storepb.PutCredential
		want bool
	}{
		"one verifier":           {&storepb.PutCredential{Credential: &storepb.Credential{Scram: "a"}}, false},
		"two verifiers":          {&storepb.PutCredential{Credential: &storepb.Credential{Scram: "a b"}}, true},
		"rehash with a stamp":    {&storepb.PutCredential{Rehash: true, Credential: &storepb.Credential{Stamp: "s"}}, false},
		"rehash without a stamp": {&storepb.PutCredential{Rehash: true, Credential: &storepb.Credential{}}, true},
	} {
		format := Needs(&storepb.Command{Op: &storepb.Command_PutCredential{PutCredential: tc.put}})
		if format >= store.FormatGuards != tc.want {
			t.Errorf("%s needs format %d", name, format)
		}
	}
}
