package quarantine

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// office is a site whose users look at their quarantine.
type office struct {
	*jmaptest.Rig
	t       *testing.T
	an      *jmaptest.Client
	letters chan string
}

func newOffice(t *testing.T, recipientsRelease bool) *office {
	o := &office{Rig: jmaptest.New(t), t: t, letters: make(chan string, 10)}
	letters := lettertest.New(t).Sender()
	letters.Store = o
	postmaster := []state.Recipient{{Account: o.Account("binh@example.org"), Address: "binh@example.org"}}
	o.an = o.Serve(New(Config{Store: o.Store, Letters: letters, OpenBody: o.Store.OpenBody, RecipientsRelease: func() bool { return recipientsRelease },
		Postmaster: func(context.Context) ([]state.Recipient, error) { return postmaster, nil }}).Module()).Client("an@example.org")
	o.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true,
		Alias: &storepb.Alias{Address: "all@example.org", Group: true, Targets: []string{"an@example.org", "binh@example.org"}}}}})
	return o
}

func (o *office) AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	up, err := o.Store.NewBody()
	if err != nil {
		return nil, err
	}
	var text strings.Builder
	if err := write(io.MultiWriter(up, &text)); err != nil {
		return nil, err
	}
	summary, err := mime.Summarize(strings.NewReader(text.String()))
	if err != nil {
		return nil, err
	}
	msg.Summary = summary.Marshal()
	res, err := o.Store.AddMessage(ctx, up, msg)
	if err == nil && len(msg.Targets) > 0 {
		o.letters <- text.String()
	}
	return res, err
}

func (o *office) keep(sender store.AccountID, why string, to ...string) {
	msg := &storepb.AddMessage{QueueId: smtp.NewQueueID(time.Now()), EnvelopeFrom: "x@far.test", Origin: &storepb.Origin{Account: uint64(sender)}}
	for _, a := range to {
		msg.Queued = append(msg.Queued, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: a, Held: true, Quarantined: why != "", Reason: why})
	}
	if _, err := o.AddMessage(o.t.Context(), msg, func(w io.Writer) error { _, err := fmt.Fprint(w, "Subject: x\r\n\r\n"); return err }); err != nil {
		o.t.Fatal(err)
	}
}

func TestUsersDecideOnlyAboutTheirOwn(t *testing.T) {
	o := newOffice(t, true)
	o.keep(0, "forged", "an+shop@example.org", "binh@example.org")
	o.keep(0, "clamd: virus Evil", "an@example.org", "binh@example.org")
	o.keep(0, "forged", "all@example.org")
	o.keep(o.Account("an@example.org"), "spam", "y@far.test", "an@example.org")
	o.keep(0, "forged", "binh@example.org")
	o.keep(0, "", "an@example.org") // held by a rule, of which nobody is told
	before := o.an.Call("QuarantinedEmail/get", `{}`).Is("list/*/id", `["Q4", "Q3", "Q2", "Q1"]`).Is("list/3/to", `"an+shop@example.org"`).
		Is("list/*/mayRelease", `[false, false, false, true]`).Is("list/*/mayDelete", `[true, false, true, true]`).Is("list/*/isOutgoing", `[true, false, false, false]`)
	for id, kind := range map[string]any{"Q1": nil, "Q2": "forbidden", "Q3": "forbidden", "Q4": "forbidden", "Q5": "notFound", "Q6": "notFound"} {
		o.an.Call("QuarantinedEmail/set", `{"update": {$1: {"isReleased": true}}}`, id).Is("notUpdated/"+id+"/type", `$1`, kind)
	}
	o.an.Fails("stateMismatch", "QuarantinedEmail/set", `{"ifInState": $1}`, before.At("state"))
	o.an.Call("QuarantinedEmail/set", `{"create": {"k": {}}, "update": {"Q2": {}}, "destroy": ["Q1", "Q2", "Q3", "Q4", "Q5"]}`).Is("destroyed", `["Q2", "Q4"]`).
		Is("notDestroyed/Q3/type", `"forbidden"`).Is("notCreated/k/type", `"forbidden"`).Is("notUpdated/Q2/type", `"willDestroy"`)
	o.an.Call("QuarantinedEmail/set", `{"update": {"Q3": {"mayRelease": true}}}`).Is("notUpdated/Q3/type", `"invalidProperties"`)
	o.an.Call("QuarantinedEmail/get", `{}`).Is("list/*/id", `["Q3"]`)
	o.Client("binh@example.org").Call("QuarantinedEmail/get", `{}`).Is("list/*/id", `["Q5", "Q3", "Q2", "Q1"]`)
}

func TestUsersPreviewOnlyWhatTheyCouldReadAnyway(t *testing.T) {
	for _, recipientsRelease := range []bool{true, false} {
		o := newOffice(t, recipientsRelease)
		o.keep(0, "forged", "an@example.org")
		o.keep(0, "clamd: virus Evil", "an@example.org")
		o.keep(0, "forged", "all@example.org")
		o.keep(o.Account("an@example.org"), "spam", "y@far.test")
		o.keep(0, "forged", "binh@example.org")
		o.an.Call("QuarantinedEmail/get", `{}`).Is("list/*/mayPreview", `[true, false, false, $1]`, recipientsRelease)
		o.an.Call("QuarantinedEmail/preview", `{"id": "Q4"}`).Is("header", `[{"name": "Subject", "value": "x"}]`)
		o.an.Fails("forbidden", "QuarantinedEmail/preview", `{"id": "Q2"}`)
		o.an.Fails("forbidden", "QuarantinedEmail/preview", `{"id": "Q3"}`)
		o.an.Fails("notFound", "QuarantinedEmail/preview", `{"id": "Q5"}`)
	}
}

func TestAReasonThatWasCutMayHideAVirus(t *testing.T) {
	o := newOffice(t, true)
	o.keep(0, "attachment: "+strings.Repeat("x", 88), "an@example.org")
	o.an.Call("QuarantinedEmail/get", `{}`).Is("list/0/mayRelease", `false`)
}

func TestThePostmasterIsAskedOnce(t *testing.T) {
	o := newOffice(t, false)
	o.keep(0, "forged", "an@example.org")
	o.an.Call("QuarantinedEmail/set", `{"update": {"Q1": {"isReleased": true}}}`).Is("notUpdated/Q1/type", `"forbidden"`)
	for range 2 {
		o.an.Call("QuarantinedEmail/set", `{"update": {"Q1": {"isRequested": true}}}`).Is("updated", `{"Q1": null}`)
	}
	id := o.an.Call("QuarantinedEmail/get", `{}`).Is("list/0/isRequested", `true`).Text("list/0/queueId")
	if n := len(o.letters); n != 1 || !strings.Contains(<-o.letters, "quorumail quarantine release "+id) {
		t.Errorf("%d letters, or one that does not say what to do", n)
	}
}

func TestOnlyTheNewestAreListed(t *testing.T) {
	o := newOffice(t, false)
	for range maxListed + 1 {
		o.keep(0, "forged", "an@example.org", "all@example.org")
	}
	o.an.Call("QuarantinedEmail/get", `{"ids": ["Q1", "Q2"]}`).Is("notFound", `["Q1"]`).Is("total", `$1`, maxListed+1)
}
