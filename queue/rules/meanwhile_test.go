package rules

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// These are about what the state does with a ruling when something has happened between the run of the rules and their command.

func TestTwoNodesAtOnce(t *testing.T) {
	for script, want := range map[string]string{
		`vacation :fcc "Sent" "Away.";`:                        "an/INBOX an/INBOX an/Sent >x@far.test",
		`if duplicate :header "subject" { fileinto "Trash"; }`: "an/INBOX an/Trash",
		`fileinto :create "New"; redirect "f@far.test";`:       "an/New an/New >f@far.test >f@far.test",
		`fileinto "None";`:                                     "an/INBOX an/INBOX an/INBOX", // one is the letter
	} {
		r := newRig(t)
		r.put(r.an, "own", script)
		both := post{also: []store.AccountID{r.binh}}
		for _, op := range []*storepb.AddMessage{r.sort(both), r.sort(both)} {
			if r.take(op)[1].Uid == 0 {
				t.Errorf("%s delays another recipient", script)
			}
		}
		r.drain()
		r.want(want + " binh/INBOX binh/INBOX")
	}
}

func TestMessageThatIsSentAgainCausesNothing(t *testing.T) {
	for _, late := range []error{nil, store.ErrUnavailable} {
		r := newRig(t)
		r.put(r.an, "own", `notify "mailto:n@far.test"; vacation :seconds 0 "x"; discard;`)
		for _, r.BarrierError = range []error{late, nil} {
			op := r.sort(post{})
			op.ResendKey = make([]byte, store.ResendKeyBytes)
			if p := r.take(op)[0]; p.Code != 0 {
				t.Errorf("it is answered %v", p)
			}
		}
		r.drain()
		r.want(">n@far.test >x@far.test")
	}
}

func TestMailIsNotLost(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(*rig, *storepb.Ruling)
		want      string
	}{
		"the folder is deleted": {func(r *rig, x *storepb.Ruling) {
			op := &storepb.DeleteMailbox{Account: uint64(r.an), Mailbox: x.Copies[0].Filings[0].Mailbox}
			r.Do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: op}})
		}, "an/INBOX"},
		"the script changes":       {func(r *rig, _ *storepb.Ruling) { r.put(r.an, "own", `fileinto "Trash";`) }, "an/Trash"},
		"the site gets a script":   {func(r *rig, _ *storepb.Ruling) { r.put(scripts.Site, scripts.Before, `fileinto "Trash";`) }, "an/Trash"},
		"the node knew of no rule": {func(_ *rig, x *storepb.Ruling) { x.Reset() }, "an/Sent"},
		"a body is not safe":       {func(_ *rig, x *storepb.Ruling) { x.Copies[0].Body.Inline = nil }, "an/Sent"},
		"the ruling is nonsense":   {func(_ *rig, x *storepb.Ruling) { x.Copies[0].Filings[0].Keywords = []string{"a b"} }, "an/INBOX"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.put(r.an, "own", `addheader "X-A" "b"; fileinto "Sent";`)
			op := r.sort(post{})
			test.meanwhile(r, op.Targets[0].Ruling)
			r.take(op)
			r.drain()
			r.want(test.want)
		})
	}
}

func TestFullAccountDoesNothingOfItsRules(t *testing.T) {
	r := newRig(t)
	r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Id: uint64(r.an), Address: "an@example.org", QuotaMessages: 1}}}})
	r.put(r.an, "own", `redirect "f@far.test"; fileinto "Sent"; fileinto "Trash";`)
	r.deliver(post{})
	if err := state.CodeError(r.take(r.sort(post{}))[0].Code); !errors.Is(err, store.ErrOverQuota) {
		t.Errorf("the second message: %v", err)
	}
	r.want("an/Sent >f@far.test")
}

func TestForwardsThatFailAreKeptOnce(t *testing.T) {
	for _, more := range []string{"", "keep;"} {
		r := newRig(t)
		r.put(r.an, "own", `redirect "f@far.test"; redirect "g@far.test";`+more)
		r.deliver(post{})
		r.waiting(store.QueueRemote, func(m *storepb.QueueMessage, e *storepb.QueueEntry, _ string) {
			if silent := store.Notify(e.Notify) == store.NotifyNever; silent != (more != "") || m.Client == "" || m.Account != 0 {
				t.Errorf("it waits as %v, %v", m, e)
			}
			r.Attempt(e.Message, e.Number, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed)})
		})
		r.want("an/INBOX")
	}
}

func TestSpamThatIsRoutedLateCausesNoMail(t *testing.T) {
	for script, want := range map[string]string{`reject "No.";`: "", everything + `keep :flags "$x";`: "an/INBOX$x"} {
		r := newRig(t)
		r.put(r.an, "own", script)
		op := r.sort(post{})
		op.Targets, op.Queued = nil, []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "an@example.org", Junk: true}}
		r.take(op)
		route := &storepb.QueueRoute{Ref: &storepb.QueueRef{Message: 1, Number: 1, Epoch: 1}, Targets: []*storepb.Target{{Account: uint64(r.an)}}}
		r.Do(&storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: route}})
		r.drain()
		r.want(want)
	}
}

func TestRulingsThatDoNotFitOneCommandComeLater(t *testing.T) {
	r := newRig(t)
	var p post
	script, want := "", ""
	for i := range 20 {
		script += fmt.Sprintf(`fileinto :create "%0900d";`, i)
	}
	r.put(scripts.Site, scripts.Before, script)
	names := []string{"an"}
	for i := range 40 {
		names = append(names, fmt.Sprint("u", i))
		p.also = append(p.also, store.AccountID(r.AddAccount(names[i+1]+"@example.org")))
	}
	if !slices.ContainsFunc(r.take(r.sort(p)), (*storepb.PlacedMessage).GetWaits) {
		t.Error("nobody waits")
	}
	r.drain()
	for _, name := range names {
		for i := range 20 {
			want += fmt.Sprintf("%s/%0900d ", name, i)
		}
	}
	r.want(want)
}

func TestSlowRulesDelayNobodyElse(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", `fileinto "Sent";`)
	r.sorter.Letters.Now = func() time.Time { r.Now = r.Now.Add(time.Second); return r.Now }
	r.take(r.sort(post{}))
	r.take(r.sort(post{also: []store.AccountID{r.binh}}))
	r.want("an/Sent binh/INBOX")
	r.drain()
	r.want("an/Sent an/Sent binh/INBOX")
}
