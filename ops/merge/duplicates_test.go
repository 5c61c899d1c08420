package merge

import (
	"bytes"
	"context"
	"io"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// objectStore holds one encoded body.
type objectStore struct {
	bodytest.Remote
	encoded []byte
}

func (o *objectStore) Open(ctx context.Context, _ *state.TieredBody) (replica.Container, error) {
	if err := o.Fetch(ctx); err != nil {
		return nil, err
	}
	return struct {
		*bytes.Reader
		io.Closer
	}{bytes.NewReader(o.encoded), io.NopCloser(nil)}, nil
}

// tierOnlyMessage moves the only message of an account to pack 1.
func (s *site) tierOnlyMessage(user string) {
	var id store.BodyID
	s.eachMessage(user, func(_ string, _ *storepb.Entry, e *storepb.Email) { id = store.BodyID(e.BodyId) })
	encoded, size, err := s.blobs.OpenEncoded(id)
	check(s.t, err)
	defer encoded.Close()
	s.objects.encoded, err = io.ReadAll(encoded)
	check(s.t, err)
	v := s.machine.View()
	cluster, err := v.Cluster()
	v.Close()
	check(s.t, err)
	target := &storepb.TierTarget{Location: "s3://bucket", Key: make([]byte, state.TierKeyBytes), Owner: cluster.ClusterId}
	s.do(&storepb.Command{Op: &storepb.Command_SetTier{SetTier: &storepb.SetTier{Target: target}}})
	pack := &storepb.AddPack{Generation: 1, Epoch: cluster.Epoch, Name: "pack", Bodies: []*storepb.PackedBody{{Id: id[:], Length: size}}}
	s.do(&storepb.Command{Op: &storepb.Command_AddPack{AddPack: pack}})
	check(s.t, s.blobs.Delete(id))
}

// sitesInOutage returns two sites that both received a message. The promoted site cannot read its copy.
func sitesInOutage(t *testing.T) (old, promoted *site) {
	old = newOldSite(t)
	promoted = old.promote()
	old.deliver("an", "INBOX", "retried", "other")
	promoted.deliver("an", "INBOX", "retried")
	promoted.tierOnlyMessage("an")
	promoted.objects.Down.Store(true)
	return old, promoted
}

func TestR4MergeAddsNoDuplicateWhileTheObjectStoreIsDown(t *testing.T) {
	old, promoted := sitesInOutage(t)
	if r := promoted.merge(old); r.Merged != 1 || len(r.Unplaced) != 1 || r.Unplaced[0].Code != admin.UnplacedUnavailable {
		t.Errorf("during the outage: %+v", r)
	}
	promoted.objects.Down.Store(false)
	if r := promoted.merge(old); r.Merged != 0 || r.Duplicates != 1 || r.UnplacedCount != 0 {
		t.Errorf("after the outage: %+v", r)
	}
}

func TestR4MergeCopiesAMessageWhoseOtherCopyIsLost(t *testing.T) {
	old, promoted := sitesInOutage(t)
	promoted.do(&storepb.Command{Op: &storepb.Command_MarkPack{MarkPack: &storepb.MarkPack{Pack: 1, Damaged: true, Salvaged: true}}})
	if r := promoted.merge(old); r.Merged != 2 || r.UnplacedCount != 0 {
		t.Errorf("%+v", r)
	}
}
