package rules

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestIncludedScriptsActForWhoIncludesThem(t *testing.T) {
	for name, test := range map[string]struct {
		part, before, own string
		post
		want string
	}{
		"what is not forwarded is kept": {part: `redirect "f@far.test";`, own: `include :global "part"; discard;`,
			post: post{fields: "Delivered-To: an@example.org\r\n"}, want: "an/INBOX"},
		"the site takes it":       {part: `fileinto "Trash";`, before: `include :global "part";`, want: "an/Trash"},
		"the account discards it": {part: `redirect :copy "archive@far.test";`, before: `include :global "part";`, own: `discard;`, want: ">archive@far.test"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.put(scripts.Site, "part", test.part)
			r.put(scripts.Site, scripts.Before, test.before)
			r.put(r.an, "own", test.own)
			r.must(r.sorter.Scripts.SetForwarding(t.Context(), r.an, scripts.Forwarding{Addresses: []string{"home@far.test"}}))
			r.deliver(test.post)
			r.want(test.want)
		})
	}
}

func TestSenderIsNotToldOfTheSitesCopy(t *testing.T) {
	r := newRig(t)
	r.put(scripts.Site, scripts.Before, `redirect :copy "archive@far.test";`)
	r.put(r.an, "own", `redirect "f@far.test";`)
	r.deliver(post{})
	r.waiting(store.QueueRemote, func(_ *storepb.QueueMessage, e *storepb.QueueEntry, _ string) {
		if silent := store.Notify(e.Notify) == store.NotifyNever; silent != (e.Address == "archive@far.test") {
			t.Errorf("it waits as %v", e)
		}
	})
	r.want(">archive@far.test >f@far.test")
}

func TestDeadForwardDoesNotLiftTheQuota(t *testing.T) {
	for fields, want := range map[string]string{
		"": "an/INBOX",
		"Authentication-Results: mx; spf=fail\r\n": "an/INBOX an/INBOX", // its sender is not told, so it would be lost
	} {
		r := newRig(t)
		an := &storepb.Account{Id: uint64(r.an), Address: "an@example.org", QuotaMessages: 1}
		r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: an}}})
		r.put(r.an, "own", `redirect "f@far.test";`)
		r.deliver(post{fields: fields})
		r.deliver(post{fields: fields})
		r.waiting(store.QueueRemote, func(_ *storepb.QueueMessage, e *storepb.QueueEntry, _ string) {
			r.Attempt(e.Message, e.Number, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed)})
		})
		r.want(want)
	}
}

func TestOneMessageMakesFewFolders(t *testing.T) {
	r, deep := newRig(t), strings.Repeat("/x", 15)
	r.put(r.an, "own", `fileinto :create "a`+deep+`"; fileinto :create "b`+deep+`"; fileinto :create "a`+deep+`/y";`)
	r.deliver(post{})
	r.want("an/a" + deep + " an/a" + deep + "/y an/INBOX an/INBOX") // one is the letter
}

func TestAliasIsAnsweredInAnyLetterCase(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", `vacation "Away.";`)
	e := &storepb.QueueEntry{Account: uint64(r.an), Address: "an@example.org", Original: "An+News@example.org"}
	ruling, err := r.sorter.Rule(t.Context(), &storepb.QueueMessage{EnvelopeFrom: "x@far.test"}, e, section("To: An+News@example.org\r\n\r\n"))
	if err != nil || len(ruling.Copies) != 2 {
		t.Errorf("%v, %v", ruling, err)
	}
}

func TestStrangersTextsSpoilNoCommand(t *testing.T) {
	for _, subject := range []string{"\xff\xfe", "ế", "=?utf-8?q?=00=0D=0ABcc:_x?=", `a]("%*\`, strings.Repeat("ế", 9000)} {
		for _, action := range []string{`fileinto :create "${1}";`, `fileinto :create "${0}";`, `keep :flags "${0} ${1}";`, `redirect "${1}@far.test";`,
			`vacation :subject "${0}" :from "${1} <an@example.org>" "${1}";`, `notify :message "${0}" "mailto:${1}@far.test";`} {
			r := newRig(t)
			r.put(r.an, "own", `if header :matches "subject" "?*" { `+action+` } fileinto "Sent";`)
			if placed := r.take(r.sort(post{fields: "Subject: " + subject + "\r\n"})); len(placed) != 1 || placed[0].Uid == 0 || strings.Contains(r.leaving(), "\nBcc") {
				t.Errorf("%s with %.20q: %v", action, subject, placed)
			}
		}
	}
}

// RFC 8579 §4
func TestOfTwoFoldersWithAUseTheNamedOneIsTaken(t *testing.T) {
	r := newRig(t)
	r.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: uint64(r.an), Name: "Rác", SpecialUse: `\Trash`}}})
	r.put(r.an, "own", `fileinto :specialuse "\\Trash" "Rác";`)
	r.deliver(post{})
	r.want("an/Rác")
}
