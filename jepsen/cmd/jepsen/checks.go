package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/scanner"
)

// openChecks starts a scanner and has the nodes ask it. Senders are checked and spam is scored, but nothing goes into Junk, where no client looks: name
// servers that fail can make genuine mail look forged.
func (r *running) openChecks(ctx context.Context) error {
	if !r.checks {
		return nil
	}
	const place = "scanner"
	if err := r.lab.AddPlace(place); err != nil {
		return err
	}
	l, err := r.lab.Listen(ctx, place, "tcp", net.JoinHostPort(r.lab.Address(place), "3310"))
	if err != nil {
		return fmt.Errorf("listen for the scanner: %w", err)
	}
	r.remote.scanner = scanner.Start(ctx, l)
	// The time is longer than a node lets a client wait, so that strangers' mail is judged late, too, when the scanner hangs.
	for _, s := range [][2]string{{"checks.clamd", r.remote.scanner.Address()}, {"checks.time", "12s"}, {"checks.forged", "mark"}, {"spam.junk_score", "off"}} {
		for _, n := range r.cluster.Stores() { // so each has it before mail comes
			if err := n.Admin().Set(ctx, s[0], s[1]); err != nil {
				return fmt.Errorf("set %s: %w", s[0], err)
			}
		}
	}
	return nil
}

// sampledTraces is how many messages' traces are read to see that senders were checked.
const sampledTraces = 200

// auditChecks notes acknowledged mail that the scanner never cleared, once the queues are empty, and tells how much was checked.
func (r *running) auditChecks(ctx context.Context) error {
	if !r.checks {
		return nil
	}
	r.noteUnanswered(ctx)
	seen, unscanned, genuine, late := map[string]bool{}, 0, 0, r.noteLate(ctx)
	for _, o := range r.history.History().Ops {
		if o.Kind != history.Deliver && o.Kind != history.Accept || o.Outcome != history.OK || seen[o.ID] {
			continue
		}
		if seen[o.ID] = true; !r.remote.scanner.Cleared(o.ID) {
			unscanned++
			r.history.Note(history.Note{At: o.Return, Node: o.Node, Kind: "log", Text: "invariant: the scanner never cleared " + o.ID})
		}
		if len(seen) <= sampledTraces && r.traceSays(ctx, r.cluster.Stores()[0].Admin(), o.Value, "spf pass, dkim pass, dmarc pass") {
			genuine++
		}
	}
	text := fmt.Sprintf("checks: %d messages acknowledged, %d not scanned, %d for mailboxes judged late; %d of the first %d were strangers' that passed SPF, DKIM and DMARC",
		len(seen), unscanned, late, genuine, min(len(seen), sampledTraces))
	r.history.Note(history.Note{At: r.history.Now(), Kind: "info", Text: text})
	fmt.Fprintln(r.print, text)
	if _, loopback := r.lab.Switch(); loopback == nil && genuine == 0 && len(seen) >= sampledTraces && slices.Contains(loadNames(r.loads), "deliver") {
		return errors.New("no sender was checked: the run says nothing about these checks")
	}
	return nil
}

// noteLate tells the checkers which messages were judged late, by their traces, and counts them. One without a trace is not excused.
func (r *running) noteLate(ctx context.Context) int {
	var late []string
	admin, asked := r.cluster.Stores()[0].Admin(), map[string]bool{}
	for _, o := range r.history.History().Ops {
		if !o.Queued || o.Kind != history.Deliver || o.Outcome != history.OK || asked[o.Value] {
			continue
		}
		if asked[o.Value] = true; r.traceSays(ctx, admin, o.Value, "filtering did not finish during SMTP", "not judged in time") {
			late = append(late, o.Value)
		}
	}
	if ctx.Err() == nil {
		r.history.Note(history.Note{At: r.history.Now(), Kind: "late", Text: strings.Join(late, " ")})
	}
	return len(late)
}

// noteUnanswered tells the checkers which messages got no auto-reply, because the product sends none that
// it cannot scan. Only messages from before the end of an outage of the scanner can be excused.
func (r *running) noteUnanswered(ctx context.Context) {
	const queued = time.Minute // from the acknowledgement until the rules run, at most
	h, admin := r.history.History(), r.cluster.Stores()[0].Admin()
	for _, o := range h.Ops {
		if o.Answer == "" || o.Value == "" || !slices.ContainsFunc(h.Faults, func(f history.Fault) bool {
			return strings.HasPrefix(f.Name, "scanner") && f.Start-queued < o.Return && o.Invoke < f.End
		}) {
			continue
		}
		if r.traceSays(ctx, admin, o.Value, "the message could not be scanned") {
			r.history.Note(history.Note{At: o.Return, Kind: history.Unanswered, Text: o.Value})
		}
	}
}

// traceTries is how often a trace is asked for: on a busy machine even a whole cluster may be electing a leader.
const traceTries = 3

// traceSays reports whether the trace of a message contains any of the texts. Older releases word
// some events differently.
func (r *running) traceSays(ctx context.Context, admin *client.Admin, queueID string, texts ...string) bool {
	for try := 0; try < traceTries && ctx.Err() == nil; try++ {
		var traces json.RawMessage
		err := admin.Call(ctx, "trace", map[string]string{"what": queueID}, &traces)
		if err == nil {
			return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(string(traces), text) })
		}
		r.log.Warn("a trace cannot be read", "msg", queueID, "err", err)
	}
	return false
}
