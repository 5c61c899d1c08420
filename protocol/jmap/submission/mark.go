package submission

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A submission has two marks. That of its email's id is found when the email is destroyed by now, as onSuccessDestroyEmail does. That of its bytes is
// found when the repeated request has also made the email anew.
const (
	markKind = "jmap-sent"
	// markKeep is for how long after its release a repeated submission is known. A laptop that was closed too soon repeats it the next morning.
	markKeep = 24 * time.Hour
)

// sent is what a client is told of a new submission, and the value of its marks.
type sent struct {
	ID         string    `json:"id"`
	ThreadID   string    `json:"threadId"`
	SendAt     time.Time `json:"sendAt"`
	UndoStatus string    `json:"undoStatus"`
}

// sentBefore looks for the mark of a message with the envelope that the client gave. Nil: there is none, and this sending will write it.
func (x *sending) sentBefore(message string) (*sent, error) {
	named, err := json.Marshal([]any{message, x.Envelope})
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(named)
	mark := &storepb.MemoChange{Account: uint64(x.call.Account), Kind: markKind, Key: key[:]}
	x.marks = append(x.marks, mark)
	return x.readMark(mark)
}

func (x *sending) readMark(mark *storepb.MemoChange) (*sent, error) {
	v := x.cfg.Store.View()
	defer v.Close()
	memo, err := v.Memo(x.call.Account, markKind, mark.Key)
	if mark.IfRevision = new(memo.GetRevision()); len(memo.GetValue()) == 0 {
		return nil, err
	}
	before := &sent{}
	if err := json.Unmarshal(memo.Value, before); err != nil {
		return nil, err
	}
	return x.asItStands(v, before)
}

// asItStands brings an earlier answer up to date. Nil: the message reached nobody, so who sends it again wants another try.
func (x *sending) asItStands(v *state.View, before *sent) (*sent, error) {
	r, err := x.read(v, x.call.Account, before.ID)
	if errors.Is(err, store.ErrNotFound) {
		before.UndoStatus = final
		return before, nil
	}
	if err == nil {
		_, err = r.catchUp(v, x.call.Account)
	}
	if err != nil || r.reachedNobody() {
		return nil, err
	}
	before.UndoStatus = r.UndoStatus
	return before, nil
}

// clearMarks lets a canceled message be sent again. The memos stay, so that a request which read that there were none, and then stalled, still fails.
func (r *record) clearMarks(account store.AccountID) (changes []*storepb.MemoChange) {
	for _, key := range r.Marks {
		changes = append(changes, &storepb.MemoChange{Account: uint64(account), Kind: markKind, Key: key, KeepMs: uint64(markKeep.Milliseconds())})
	}
	return changes
}
