package adminapi

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
)

// What stays of removed keys is bounded, and so is what a domain has.
func TestRemovedDKIMKeysAreForgotten(t *testing.T) {
	a, s := newAPI(t)
	s.AddAccount("an@example.test")
	of := admin.DKIMRequest{Domain: "example.test"}
	for range maxRemovedDKIM + 8 { // more than there are letters
		s.Now = s.Now.Add(time.Minute)
		if _, err := a.createDKIM(t.Context(), of); err != nil {
			t.Fatal(err)
		}
		if _, err := a.removeDKIM(t.Context(), of); err != nil {
			t.Fatal(err)
		}
	}
	v := s.View()
	defer v.Close()
	pairs, err := everDKIM(v, "example.test")
	if err != nil || len(pairs) > maxRemovedDKIM+1 {
		t.Errorf("%d records stay (%v)", len(pairs), err)
	}
	for n, want := range map[int]string{0: "a", 25: "z", 26: "aa", 27: "ab"} {
		var others []*dkimPair
		for range n {
			others = append(others, &dkimPair{name: freshPairName(others, s.Now)})
		}
		if got := freshPairName(others, s.Now); got != "qm202611"+want {
			t.Errorf("after %d names %s", n, got)
		}
	}
}

// The replicated state holds nothing with which others could sign; and a key is opened only as the one that it is.
func TestPrivateKeysAreSealed(t *testing.T) {
	a, s := newAPI(t)
	s.AddAccount("an@example.test")
	of, sealer := admin.DKIMRequest{Domain: "example.test"}, a.cfg.Secrets
	if _, err := a.createDKIM(t.Context(), of); err != nil {
		t.Fatal(err)
	}
	v := s.View()
	defer v.Close()
	raw, err := v.Secret("dkim/example.test/qm202611a")
	if err != nil {
		t.Fatal(err)
	}
	pairs, err := readDKIM(v, "example.test")
	if err != nil {
		t.Fatal(err)
	}
	keys, err := pairs[0].open(sealer)
	if err != nil {
		t.Fatal(err)
	}
	for i, k := range keys {
		if bytes.Contains(raw, k.Private) || bytes.Equal(pairs[0].Keys[i].Sealed, k.Private) {
			t.Errorf("key %s stands there as it is", k.Selector)
		}
	}
	if _, err := sealer.Open("dkim/other.test/qm202611a/qm202611a-rsa", pairs[0].Keys[0].Sealed); err == nil {
		t.Error("a key was opened as that of another domain")
	}
	sealer.Use(newKey(t))
	if _, err := pairs[0].open(sealer); !errors.Is(err, seal.ErrOtherKey) {
		t.Errorf("under another key: %v", err)
	}
	if domains, err := UnopenedDKIM(v, sealer); err != nil || fmt.Sprint(domains) != "[example.test]" {
		t.Errorf("the domains that cannot sign: %v (%v)", domains, err)
	}
	if shown, err := a.showDKIM(t.Context(), of); err != nil || !strings.HasPrefix(shown[0].Trouble, "decrypt secret dkim/example.test/") {
		t.Errorf("shown: %+v (%v)", shown, err)
	}
	sealer.Use(nil)
	if _, err := NewDKIMSigners(s.View, sealer).Of("example.test"); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("without a key: %v", err)
	}
	if _, err := a.rotateDKIM(t.Context(), of); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), seal.File) {
		t.Errorf("new keys without a key to seal them: %v", err)
	}
}
