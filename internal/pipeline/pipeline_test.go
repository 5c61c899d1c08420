package pipeline

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestStageIsRunOrDeclaredSkipped(t *testing.T) {
	var ran []Stage
	var steps Steps
	for stage := range Queue + 1 {
		steps[stage] = func() error { ran = append(ran, stage); return nil }
	}
	if err := Probe.Run(steps); err != nil || !slices.Equal(ran, []Stage{Receive, Normalize, Expand, Store, Queue}) {
		t.Errorf("ran %v: %v", ran, err)
	}
	for name, filter := range map[string]func() error{"missing": nil, "refusing": func() error { return store.ErrDenied }} {
		ran, steps[Filter] = nil, filter
		if err := SMTP.Run(steps); err == nil || slices.Contains(ran, Store) {
			t.Errorf("with a %s filter, ran %v: %v", name, ran, err)
		}
	}
}

func TestArchitectureShowsTheDeclarations(t *testing.T) {
	table := "| Source |"
	for stage := range Queue + 1 {
		table += " " + stage.String() + " |"
	}
	table += "\n|" + strings.Repeat("---|", len(Steps{})+1)
	var reasons []string
	for _, s := range Sources {
		table += "\n| " + s.Name + " |"
		for stage := range Queue + 1 {
			reason := s.Skips[stage]
			if reason == "" {
				table += " yes |"
				continue
			}
			if !slices.Contains(reasons, reason) {
				reasons = append(reasons, reason)
			}
			table += fmt.Sprintf(" no (%d) |", slices.Index(reasons, reason)+1)
		}
	}
	table += "\n"
	for i, reason := range reasons {
		table += fmt.Sprintf("\n%d. %s", i+1, reason)
	}
	if text, err := os.ReadFile("../../ARCHITECTURE.md"); !strings.Contains(string(text), table+"\n\n") {
		t.Errorf("ARCHITECTURE.md (%v) lacks:\n%s", err, table)
	}
}

func TestOnlyOurDeliveredToProvesALoop(t *testing.T) {
	const field = "delivered-to: <Mai@example.test>\r\n"
	const postfix = "Received: from a (a [192.0.2.1])\r\n\tby mx.example.test (Postfix) with ESMTP id 4Xy1Zk0Q9Tz9sBc\r\n\tfor <mai@example.test>; date\r\n"
	ours := "Received: from old.test\r\n\tby mx.example.test with POP3 id " + smtp.NewQueueID(time.Now()) + ";\r\n\tdate\r\n"
	for name, c := range map[string]struct {
		header          string
		isFetched, want bool
	}{
		"the provider's":              {ours + field + postfix, true, false},
		"the provider's, with no hop": {ours + field, true, false},
		"the provider's, on our mail": {ours + field + postfix + ours, true, false},
		"the old server's, by SMTP":   {ours + postfix + field + postfix, false, false},
		"forwarded and fetched again": {ours + field + postfix + field + "X-Spam: no\r\n" + ours + field + postfix, true, true},
		"forwarded and sent back":     {postfix + field + ours, false, true},
		"on a notification":           {postfix + field, false, true},
	} {
		if got := DeliveredTo(mime.ParseHeader([]byte(c.header+"\r\n")), c.isFetched)["mai@example.test"]; got != c.want {
			t.Errorf("%s: a loop: %t", name, got)
		}
	}
}

func TestOnlyAListsBounceAddressTakesJunkWithoutASender(t *testing.T) {
	for address, want := range map[string]bool{"team+owner@example.test": true, "team@example.test": true, "team+bounce-token@example.test": false} {
		e := Entry(state.Recipient{Address: address, Remote: true, List: true}, 0)
		if QuarantineForwards([]*storepb.QueueEntry{e}, true); e.Quarantined != want {
			t.Errorf("%s is quarantined: %t", address, e.Quarantined)
		}
	}
}

func TestSystemMailReachesEachRecipientOnce(t *testing.T) {
	an := state.Recipient{Account: 1, Address: "an@example.test"}
	mail := SystemMail{To: []Route{{"team@example.test", []state.Recipient{an, {Address: "x@far.test", Remote: true}}},
		{To: []state.Recipient{an, {Address: "X@far.test", Remote: true}}}},
		Write: func(w io.Writer, _ []string) error {
			_, err := io.WriteString(w, "Message-ID: <1@mx>\r\n\r\n")
			return err
		}}
	for _, source := range []*Source{Notification, Bounce, Report} {
		var got *storepb.AddMessage
		err := source.Send(t.Context(), SinkFunc(func(msg *storepb.AddMessage, write func(io.Writer) error) error {
			got = msg
			return WriteBody(io.Discard, msg, write)
		}), mail)
		if err != nil || len(got.Targets) != 1 || len(got.Queued) != 1 || got.Queued[0].Original != "team@example.test" || got.Origin.MessageId != "<1@mx>" {
			t.Fatalf("%s: %v, %v", source.Name, got, err)
		}
		if skipsSieve := got.Targets[0].Ruling != nil; skipsSieve != (source == Notification) {
			t.Errorf("%s skips Sieve: %t", source.Name, skipsSieve)
		}
	}
}
