package rollback

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/filter/senders"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// kindSenderDecision has the records of package senders.
const kindSenderDecision = "sender-decision"

// planSenders restores the account's allowed and blocked senders.
func (r *run) planSenders(v *state.View) (actions []action, _ error) {
	keys, err := r.keysOf(v, kindSenderDecision)
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		now, err := v.Memo(r.account, kindSenderDecision, []byte(key))
		before, beforeErr := r.earlierValue(v, state.HistoryOfSenders, kindSenderDecision, key)
		is, isErr := decodeDecision(now.GetValue())
		was, wasErr := decodeDecision(before)
		if err := errors.Join(err, beforeErr, isErr, wasErr); err != nil {
			return nil, err
		}
		if is.Verified != was.Verified || is.Unverified != was.Unverified {
			change := admin.RollbackChange{Kind: admin.RollbackSender, Name: cmp.Or(is.Address, was.Address), Now: describeDecision(is), Before: describeDecision(was)}
			memo := &storepb.MemoChange{Account: uint64(r.account), Kind: kindSenderDecision, Key: []byte(key), Value: before, Remove: before == nil}
			actions = append(actions, action{change, r.committing(record.FromMemo(memo))})
		}
	}
	return actions, nil
}

func decodeDecision(raw []byte) (d senders.Decision, err error) {
	if len(raw) > 0 {
		err = json.Unmarshal(raw, &d)
	}
	return d, err
}

// describeDecision gives the choice for verified mail, and that for unverified mail if it differs.
func describeDecision(d senders.Decision) string {
	switch {
	case d.Unverified == "" || d.Unverified == d.Verified:
		return string(d.Verified)
	case d.Verified == "":
		return string(d.Unverified) + " unverified"
	}
	return string(d.Verified) + ", " + string(d.Unverified) + " unverified"
}
