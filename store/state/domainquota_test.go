package state

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func domainQuota(q *storepb.DomainQuota) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "example.test"}, Quota: q}}}
}

func (b *bench) wantOverQuota(what string, c *storepb.Command) {
	b.t.Helper()
	if _, err := b.try(c); !errors.Is(err, store.ErrOverQuota) {
		b.t.Errorf("%s: %v", what, err)
	}
}

func TestUndeleteStaysWithinTheDomainQuota(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	b.do(add(b.beside("a", "b"), an))
	b.do(add(b.beside("a", "b"), binh))
	b.expungeInbox(an)
	b.do(removalOf(binh))

	b.do(domainQuota(&storepb.DomainQuota{MaxAccounts: 1, StorageBytes: 1000, DefaultQuotaBytes: 100}))
	b.wantOverQuota("the account", returnOf(binh, "binh@example.test"))
	restore := func() *storepb.Command { return undeleteOf(an, b.inbox(an).Id, partOf(1, 1)) }
	b.wantOverQuota("the message", restore())

	// The message may exceed its account's quota, and then takes storage that no quota can free.
	size := b.kept(an).Bytes
	b.do(domainQuota(&storepb.DomainQuota{StorageBytes: size + 99, DefaultQuotaBytes: 100}))
	if b.do(restore()); b.inbox(an).Messages != 1 {
		t.Errorf("the inbox is %v", b.inbox(an))
	}
	b.wantOverQuota("the account, beside the restored mail", returnOf(binh, "binh@example.test"))
}
