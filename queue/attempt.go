package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// attempt is one job's try to hand a message to another system. Until the end of the message is about to go out nothing of it is written: whoever
// takes the entries over meanwhile may begin at once, for nobody has the message. Then it is written, under the epoch that this node knows. If
// the entries are another's by now, or if it cannot be written, the end stays here.
type attempt struct {
	m        *Manager
	answers  context.Context // under which answers are awaited
	entries  map[entryID]*activeEntry
	recorded map[entryID]*activeEntry // written; with the attempt counted
	lost     map[entryID]bool         // not this node's to try any more
	refused  error                    // why the end was kept back
	awaits   bool                     // it counts in Manager.awaited
}

func (m *Manager) newAttempt(answers context.Context, items []*activeEntry) *attempt {
	a := &attempt{m: m, answers: answers, entries: map[entryID]*activeEntry{}, recorded: map[entryID]*activeEntry{}, lost: map[entryID]bool{}}
	for _, it := range items {
		a.entries[idOf(it.entry)] = it
	}
	return a
}

// lastWordTime is how long it may take to write that the end goes out. A process that stood still for longer finds that out here: its
// entries may be another's since.
const lastWordTime = 30 * time.Second

var errNotOurs = errors.New("the queue entry was held, removed or reassigned to another node during delivery")

// lastWord is Message.LastWord.
func (a *attempt) lastWord(ctx context.Context, entries []*storepb.QueueEntry) (context.Context, error) {
	ctx, cancel := context.WithTimeout(ctx, lastWordTime)
	defer cancel()
	if a.refused = a.record(ctx, entries); a.refused == nil {
		a.refused = ctx.Err()
	}
	if a.refused != nil {
		return nil, a.refused
	}
	if !a.awaits {
		a.awaits = true
		a.m.awaited.Add(1)
	}
	return a.answers, nil
}

// stopWaiting ends the wait for answers.
func (a *attempt) stopWaiting() {
	if a.awaits {
		a.m.awaited.Add(-1)
	}
}

// record writes that attempts at these entries begin. What an earlier host refused was written then, and must still be ours.
func (a *attempt) record(ctx context.Context, entries []*storepb.QueueEntry) error {
	var fresh []*activeEntry
	for _, e := range entries {
		p := idOf(e)
		switch it := a.entries[p]; {
		case it == nil:
			return fmt.Errorf("recipient %d of message %d is not part of this delivery attempt", e.Number, e.Message)
		case a.recorded[p] == nil:
			fresh = append(fresh, it)
		case !a.m.stillAttempts(it):
			a.lost[p] = true
		}
	}
	begun, err := a.m.beginAttempts(ctx, fresh)
	if err != nil {
		return fmt.Errorf("record the start of a delivery attempt: %w", err)
	}
	for _, it := range begun {
		a.recorded[idOf(it.entry)] = it
	}
	for _, it := range fresh {
		if p := idOf(it.entry); a.recorded[p] == nil {
			a.lost[p] = true
		}
	}
	for _, e := range entries {
		if a.lost[idOf(e)] {
			return errNotOurs
		}
	}
	return nil
}

// stillAttempts tells whether an attempt of this node at an entry is still recorded.
func (m *Manager) stillAttempts(it *activeEntry) bool {
	v := m.cfg.Store.View()
	defer v.Close()
	e, err := v.QueueEntry(it.entry.Message, it.entry.Number)
	return err == nil && e.Attempting && e.Owner == string(m.cfg.Self) && e.Epoch == it.entry.Epoch
}

// beginAttempts writes that attempts begin, and returns those that may.
func (m *Manager) beginAttempts(ctx context.Context, items []*activeEntry) ([]*activeEntry, error) {
	var refs []*storepb.QueueRef
	for _, it := range items {
		refs = append(refs, refOf(it.entry))
	}
	if len(refs) == 0 {
		return nil, nil
	}
	codes, err := m.attempts.write(ctx, refs)
	if err != nil {
		return nil, err
	}
	var mine []*activeEntry
	for i, it := range items {
		if codes[i] != 0 {
			continue // held, ended or another's since it was read
		}
		begun := proto.CloneOf(it.entry)
		begun.Attempts++
		mine = append(mine, &activeEntry{entry: begun, sender: it.sender, senderHash: it.senderHash, dest: it.dest})
	}
	return mine, nil
}

// results are the entries whose outcome is to be written, with it. What this node gave up before the message was whole anywhere stays as it was. An
// attempt that ended earlier, as at a server that is down, is written now, so that it counts.
func (a *attempt) results(working, writing context.Context, items []*activeEntry, outs []Outcome) (list []*activeEntry, how []Outcome, err error) {
	var early []*activeEntry
	met := map[entryID]Outcome{}
	for i, it := range items {
		p := idOf(it.entry)
		met[p] = outs[i]
		gaveUp := outs[i].Result == store.AttemptDeferred && (a.refused != nil || outs[i].Untried || errors.Is(working.Err(), context.Canceled))
		switch {
		case a.lost[p]:
		case a.recorded[p] != nil:
			list = append(list, a.recorded[p])
		case !gaveUp:
			early = append(early, it)
		}
	}
	counted, err := a.m.beginAttempts(writing, early)
	if err != nil {
		err = fmt.Errorf("record a delivery attempt: %w", err)
	}
	list = append(list, counted...)
	for _, it := range list {
		how = append(how, met[idOf(it.entry)])
	}
	return list, how, errors.Join(err, a.refused)
}
