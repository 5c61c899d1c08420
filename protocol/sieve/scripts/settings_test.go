package scripts

import (
	"encoding/base64"
	"io"
	"mime/multipart"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
)

func (r *rig) run(s *Runnable, now time.Time) *sieve.Result {
	r.t.Helper()
	m := strings.NewReader("From: x@far.test\r\nTo: an@example.org\r\nSubject: hi\r\n\r\nhi\r\n")
	res, err := sieve.Run(sieve.Input{Message: sieve.NewMessage(m, m.Size()), From: "x@far.test", To: "an@example.org", Now: now}, s.Script)
	if err != nil || res.Failure != nil {
		r.t.Fatal(err, res)
	}
	return res
}

func (r *rig) notice(v Vacation, now time.Time) *sieve.Notice {
	r.t.Helper()
	v.Enabled = true
	r.want(nil, r.SetVacation(r.t.Context(), r.an, v))
	return r.run(r.plan().Vacation, now).Actions[0].Notice
}

// RFC 8621 §8: on or after fromDate, and before toDate.
func TestVacationBeginsAndEndsOnTheSecond(t *testing.T) {
	r, from := newRig(t), time.Date(2027, 2, 5, 0, 0, 0, 0, time.FixedZone("", 7*3600))
	for after, answered := range map[time.Duration]bool{-time.Second: false, 0: true, time.Hour - time.Second: true, time.Hour: false} {
		if n := r.notice(Vacation{From: from, Until: from.Add(time.Hour)}, from.Add(after)); n != nil != answered {
			t.Errorf("%v after it began, the notice is %+v", after, n)
		}
	}
	r.want(ErrDates, r.SetVacation(t.Context(), r.an, Vacation{From: from, Until: from}))
}

func TestVacationSaysTheWordsAsTheyAre(t *testing.T) {
	r, words := newRig(t), `Nghỉ Tết "; discard; \ ${x} ${hex:41}`
	text := words + "\r\n.\r\n--notice--\r\n"
	plain := r.notice(Vacation{Subject: words, Text: text}, time.Now())
	if plain.Subject != words || plain.Body != text || plain.MIME {
		t.Errorf("the notice is %+v", plain)
	}
	if again := r.notice(Vacation{Subject: words, Text: text}, time.Now()); again.Handle != plain.Handle {
		t.Error("a request that is repeated has everybody answered again")
	}
	html := strings.Repeat("<", MaxVacationBytes-len(text))
	both := r.notice(Vacation{Text: text, HTML: html}, time.Now())
	if !both.MIME || both.Handle == plain.Handle {
		t.Errorf("MIME %t, handle %s", both.MIME, both.Handle)
	}
	parts := multipart.NewReader(strings.NewReader(both.Body), strings.Split(both.Body, `"`)[1])
	for _, want := range []string{text, html} {
		p, err := parts.NextPart()
		r.want(nil, err)
		if got, err := io.ReadAll(base64.NewDecoder(base64.StdEncoding, p)); string(got) != want {
			t.Errorf("a part is %.80q, %v", got, err)
		}
	}
	r.want(ErrBody, r.SetVacation(t.Context(), r.an, Vacation{Text: text, HTML: html + "x"}))
	r.want(ErrSubject, r.SetVacation(t.Context(), r.an, Vacation{Subject: "a\r\nBcc: x@far.test"}))
}

func TestForwarding(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	for _, keep := range []bool{true, false} {
		r.want(nil, r.SetForwarding(ctx, r.an, Forwarding{Addresses: []string{" x@far.test", "X@FAR.test", "y@far.test"}, KeepCopy: keep}))
		if res := r.run(r.plan().Forward, time.Now()); res.Kept() != keep || res.Actions[0].Address != "x@far.test" || res.Actions[1].Address != "y@far.test" {
			t.Errorf("keep %t: %+v", keep, res.Actions)
		}
	}
	for _, address := range []string{"AN@example.org", "nobody", "nobody@example.org", ""} {
		r.want(store.ErrInvalid, r.SetForwarding(ctx, r.an, Forwarding{Addresses: []string{address}}))
	}
	if r.want(nil, r.SetForwarding(ctx, r.an, Forwarding{})); !r.plan().Empty() || !slices.Equal(r.told, []string{"x@far.test", "y@far.test"}) {
		t.Errorf("the plan is %+v; told of %q", r.plan(), r.told)
	}
}
