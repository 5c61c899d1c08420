package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// An upload is a file that a client has sent ahead, to name it later at any node (RFC 8620 §6.1). It is an email that nothing shows, so it is copied,
// repaired and swept as all others are; its tombstone lies ahead. A memo says whose it is.
const (
	uploadMemo   = "upload"
	uploadKeepMs = 24 * 3600 * 1000
	// MaxUploads and MaxUploadedBytes bound what an account has uploaded within a day. An account with a small quota
	// may upload fewer bytes (allowance.go).
	MaxUploads       = 5000
	MaxUploadedBytes = 1 << 30
)

// keepUpload answers with the new email's id.
func (b *batch) keepUpload(op *storepb.AddMessage) (*storepb.Result, error) {
	if !validBody(op.Body) || len(op.Body.Inline) > maxInlineBytes || len(op.Targets)+len(op.Queued)+len(op.Ends)+len(op.Memos) > 0 {
		return refuse(store.ErrInvalid, "an upload needs a valid body and no recipients"), nil
	}
	cr, err := b.cluster()
	if err != nil {
		return nil, err
	}
	email := cr.NextEmail + 1
	memos := []*storepb.MemoChange{{Account: op.UploadedBy, Kind: uploadMemo, Key: uploadKey(email), Add: []int64{op.Body.RawBytes}, KeepMs: uploadKeepMs}}
	if res, err := b.checkMemos(cr, memos); res != nil || err != nil {
		return res, err
	}
	if res, err := b.roomForUpload(cr, op.UploadedBy, op.Body.RawBytes); res != nil || err != nil {
		return res, err
	}
	good, res, err := b.checkBody(op.Body)
	if res != nil || err != nil {
		return res, err
	}
	cr.NextEmail = email
	if err := b.writeMemos(cr, memos); err != nil {
		return nil, err
	}
	if err := b.saveCluster(cr); err != nil {
		return nil, err
	}
	if err := b.newEmail(email, 0, &storepb.AddMessage{Body: op.Body}, good); err != nil {
		return nil, err
	}
	until := cr.TicksMs + uploadKeepMs
	if err := b.save(key(tabRefs, email), &storepb.EmailRefs{TombstoneTick: until}); err != nil {
		return nil, err
	}
	return &storepb.Result{Id: email}, b.Set(key(tabTombstone, until, email), nil)
}

func uploadKey(email uint64) []byte { return binary.BigEndian.AppendUint64(nil, email) }

func (b *batch) roomForUpload(cr *storepb.ClusterRecord, account uint64, sizeBytes int64) (*storepb.Result, error) {
	fits, err := uploadFits(b, cr, b.cmd.Version, account, sizeBytes)
	if err != nil || fits {
		return nil, err
	}
	return refuse(store.ErrOverQuota, "the account has reached its limit of uploads within a day"), nil
}

func uploadFits(r kv.Reader, cr *storepb.ClusterRecord, version uint32, account uint64, sizeBytes int64) (bool, error) {
	limit, err := uploadLimit(r, version, account)
	if err != nil {
		return false, err
	}
	m, files := &storepb.Memo{}, 1
	err = each(r, memoKey(account, uploadMemo, nil), func(_, raw []byte) (bool, error) {
		err := unmarshal(raw, m)
		if err == nil && !expired(m, cr) && len(m.Counts) > 0 {
			files, sizeBytes = files+1, sizeBytes+int64(m.Counts[0])
		}
		return true, err
	})
	return files <= MaxUploads && sizeBytes <= limit, err
}

func uploadLimit(r kv.Reader, version uint32, account uint64) (bytes int64, err error) {
	a := &storepb.Account{}
	if found, err := load(r, key(tabAccount, account), a); err != nil || !found || version < store.FormatGuards {
		return MaxUploadedBytes, err
	}
	l, err := readLimitsOf(r, a)
	if err != nil {
		return 0, err
	}
	return l.uploadLimit(a), nil
}

// UploadFits tells whether an account may upload so much more. To ask first spares all nodes a body that would be refused.
func (v *View) UploadFits(a store.AccountID, sizeBytes int64) (bool, error) {
	cr, err := v.Cluster()
	if err != nil {
		return false, err
	}
	return uploadFits(v, cr, cr.Version, uint64(a), sizeBytes)
}

// Uploaded tells whether an email is an upload that the account may still use.
func (v *View) Uploaded(a store.AccountID, email store.EmailID) (bool, error) {
	m, err := v.Memo(a, uploadMemo, uploadKey(uint64(email)))
	return m != nil, err
}
