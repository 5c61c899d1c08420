package rules

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const everything = `redirect "f@far.test"; vacation "Away."; notify "mailto:n@far.test";`

func TestWhereMailGoes(t *testing.T) {
	for name, test := range map[string]struct {
		before, script, after, binh string
		post
		settings, stopped bool
		want              string
	}{
		"made and flagged":    {script: `fileinto :create :flags ["\\Seen", "$x"] "Việc/Gấp";`, want: "an/Việc/Gấp$x!"},
		"special use":         {script: `fileinto :specialuse "\\trash" "Rác";`, want: "an/Trash"},
		"one folder twice":    {script: `fileinto :specialuse "\\Trash" "x"; fileinto "Trash"; fileinto "inbox"; keep;`, want: "an/Trash an/INBOX"},
		"detail":              {script: `if envelope :detail "to" "news" { discard; }`},
		"another's folder":    {script: `fileinto :create "Shared/x";`, want: "an/INBOX an/INBOX"},
		"missing include":     {script: `include "none"; discard;`, want: "an/INBOX an/INBOX"},
		"nobody here":         {script: `redirect "nobody@example.org";`, want: "an/INBOX an/INBOX"},
		"fcc":                 {script: `vacation :fcc "Answers" :create "Away.";`, want: "an/INBOX an/Answers >x@far.test"},
		"a person":            {script: everything, post: post{fields: "Auto-Submitted: No (really)\r\n"}, want: ">f@far.test >n@far.test >x@far.test"},
		"a bounce":            {script: everything, post: post{from: "<>"}, want: "an/INBOX >f@far.test"},
		"spam":                {script: everything, post: post{junk: true}, want: "an/INBOX"},
		"spam by a rule":      {script: everything + `fileinto "Junk";`, want: "an/Junk"},
		"automatic":           {script: everything, post: post{fields: "Auto-Submitted: auto-generated\r\n"}, want: ">f@far.test"},
		"automatic, returned": {script: `redirect "X@far.test";`, post: post{from: "bounces@far.test", fields: "Auto-Submitted: auto-generated\r\n"}, want: "an/INBOX"},
		"an invoice":          {settings: true, post: post{fields: "List-Unsubscribe: <https://far.test/u>\r\n"}, want: ">f@far.test"},
		"the site's archive":  {before: `redirect :copy "f@far.test";`, post: post{fields: "Auto-Submitted: auto-generated\r\n"}, want: "an/INBOX >f@far.test"},
		"an automatic ring":   {script: `redirect "binh@example.org";`, binh: `redirect "an@example.org";`, post: post{fields: "Auto-Submitted: auto-generated\r\n"}, want: "binh/INBOX"},
		"a list":              {script: everything, post: post{fields: "List-Id: <l.far.test>\r\n"}, want: ">f@far.test >n@far.test"},
		"no reply":            {script: everything, post: post{from: "No-Reply@far.test"}, want: ">f@far.test >n@far.test"},
		"forged":              {script: `vacation "Away.";`, post: post{fields: "Authentication-Results: mx; spf=fail\r\n"}, want: "an/INBOX"},
		"stopped":             {script: everything, stopped: true, want: "an/INBOX"},
		"came back":           {script: `redirect "f@far.test";`, post: post{fields: "Delivered-To: An@example.org\r\n"}, want: "an/INBOX"},
		"from the old server": {script: `redirect "f@far.test";`, post: post{fields: "Delivered-To: an@example.org\r\nReceived: by old.test\r\n"}, want: ">f@far.test"},
		"seen by the target":  {script: `redirect "f@far.test";`, post: post{fields: "Delivered-To: f@far.test\r\nReceived: by far.test\r\n"}, want: "an/INBOX >f@far.test"},
		"to itself":           {script: `redirect "an+x@example.org";`, want: "an/INBOX"},
		"a ring":              {script: `redirect "binh@example.org";`, binh: `redirect "an@example.org";`, want: "binh/INBOX"},
		"a ring with copies":  {script: `redirect :copy "binh@example.org";`, binh: `redirect :copy "an@example.org";`, want: "an/INBOX binh/INBOX"},
		"not named":           {script: `redirect "binh+x@example.org";`, binh: `vacation "Away."; if envelope :detail "to" "x" { addflag "$x"; }`, want: "binh/INBOX$x"},
		"both are away":       {script: `vacation "Away.";`, binh: `vacation "Me too.";`, post: post{from: "binh@example.org"}, want: "an/INBOX binh/INBOX"},
		"settings":            {settings: true, want: ">f@far.test >x@far.test"},
		"settings and folder": {script: `fileinto "Sent"; stop;`, settings: true, want: "an/Sent >f@far.test >x@far.test"},
		"settings and script": {script: everything, settings: true, want: ">f@far.test >n@far.test >x@far.test"},
		"settings and a list": {script: `addflag "$x";`, post: post{fields: "Precedence: bulk\r\n"}, settings: true, want: ">f@far.test"},
		"settings, discarded": {script: `discard;`, settings: true},
		"the site is first":   {before: `fileinto "Trash";`, script: `fileinto "Sent";`, settings: true, want: "an/Trash"},
		"the site is last":    {script: `fileinto :copy "Sent";`, after: `fileinto "Trash";`, want: "an/Sent an/Trash"},
		"the site's copy":     {before: `redirect :copy "f@far.test";`, script: `discard;`, post: post{junk: true}},
		"the site fails":      {before: `fileinto "None";`, want: "an/INBOX postmaster/INBOX"},
	} {
		for _, late := range []error{nil, store.ErrUnavailable} { // before the 250, and from the queue
			t.Run(name, func(t *testing.T) {
				r := newRig(t)
				r.put(scripts.Site, scripts.Before, test.before)
				r.put(scripts.Site, scripts.After, test.after)
				r.put(r.an, "own", test.script)
				r.put(r.binh, "own", test.binh)
				if test.settings {
					r.must(r.sorter.Scripts.SetVacation(t.Context(), r.an, scripts.Vacation{Enabled: true}))
					r.must(r.sorter.Scripts.SetForwarding(t.Context(), r.an, scripts.Forwarding{Addresses: []string{"f@far.test"}}))
				}
				r.stopped, r.BarrierError = test.stopped, late
				r.take(r.sort(test.post))
				r.BarrierError = nil
				r.drain()
				r.want(test.want)
			})
		}
	}
}

func TestWhatLeaves(t *testing.T) {
	for _, test := range []struct{ script, fields, has, lacks string }{
		{script: `vacation :from "Boss <binh@example.org>" "x";`, has: "From: <an@example.org>\r\nTo: <x@far.test>\r\nAuto-Submitted: auto-replied", lacks: "Boss"},
		{script: `notify :from "binh@example.org" "mailto:n@far.test";`, has: "auto-notified", lacks: "binh"},
		{script: `vacation :from "Ân <an+x@example.org>" "x";`, has: "From: =?utf-8?q?=C3=82n?= <an+x@example.org>", lacks: "Â"},
		{script: "vacation :mime \"From: binh@example.org\nContent-Type: text/html\n\nx\";", has: "1.0\r\nContent-Type: text/html\r\n\r\nx\r\n", lacks: "binh"},
		{script: `vacation "x";`, fields: "Subject: =?utf-8?q?a=0D=0ABcc:_b?=\r\nReferences: <1@a>\r\n", has: "References: <1@a> <q0@far.test>", lacks: "\nBcc"},
		{script: `addheader "X-A" "b"; redirect "f@far.test";`, has: "Return-Path: <x@far.test>\r\nX-A: b\r\nFrom:", lacks: "\nReturn-Path"},
		{script: `addheader "From" "binh@example.org"; redirect "f@far.test";`, has: "From: x@", lacks: "binh"},
		{script: `deleteheader "Subject"; redirect "f@far.test";`, has: "Hi.", lacks: "Hello"},
		{script: `addheader "Subject" "New"; redirect "f@far.test";`, fields: "DKIM-Signature: h=from:subject\r\n", has: "Hello", lacks: "New"},
	} {
		r := newRig(t)
		r.put(r.an, "own", test.script)
		r.deliver(post{fields: test.fields})
		if got := r.leaving(); !strings.Contains(got, test.has) || strings.Contains(got, test.lacks) {
			t.Errorf("%s sends\n%s", test.script, got)
		}
	}
}

func TestSenderIsAnsweredAgainAfterThePeriod(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", `vacation :days 1 "Away."; discard;`)
	r.deliver(post{})
	r.deliver(post{from: "X@far.test"})
	r.want(">x@far.test")
	r.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600 * 1000}}})
	r.deliver(post{})
	r.want(">x@far.test >x@far.test")
}

func TestLoopThroughASiteThatTakesOurFieldsOff(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", `redirect "f@far.test";`)
	for range 2 {
		r.deliver(post{fields: "Message-ID: <same@far.test>\r\n"})
	}
	r.want("an/INBOX >f@far.test")
}

func TestTrialSaysWhichRuleAndDoesNothing(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", "\n# rule:[Hóa đơn]\nif true { fileinto \"Sent\"; vacation \"x\"; }")
	lines, failure, err := r.sorter.Try(t.Context(), Trial{Account: r.an, From: "x@far.test", Message: []byte("To: an@example.org\r\n\r\n")})
	want := []string{`rule "Hóa đơn" (own, line 3): filed into "Sent"`, `rule "Hóa đơn" (own, line 3): sent an auto-reply to x@far.test`}
	if err != nil || failure != nil || !slices.Equal(lines, want) || len(r.texts) > 0 {
		t.Errorf("%q, %v, %v, %d bodies", lines, failure, err, len(r.texts))
	}
}
