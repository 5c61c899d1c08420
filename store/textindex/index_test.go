package textindex

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// fakeMail is the mail of one account, in memory.
type fakeMail struct {
	mu                       sync.Mutex
	boxes                    map[uint64]*storepb.Mailbox
	entries                  map[uint64]map[store.UID]*storepb.Entry
	raw                      [][]byte // by email, from 1
	sums                     []*mime.Summary
	stored                   [][]byte              // the marshalled summaries
	changed                  func(store.AccountID) // nil: nobody is told
	onOpen                   func()                // nil: nothing
	views, opened, readBytes atomic.Int64
	unread                   error                      // of OpenBody
	dated                    bool                       // new messages have the present date, not an old one
	owners                   map[uint64]store.AccountID // of the mailboxes that are not account's
	notReady                 error
	fetch                    func(ctx context.Context, email int) error // nil: all bodies are local
}

const account store.AccountID = 7

func newFakeMail() *fakeMail {
	return &fakeMail{boxes: map[uint64]*storepb.Mailbox{}, entries: map[uint64]map[store.UID]*storepb.Entry{}}
}

func (f *fakeMail) add(mailbox uint64, raw []byte) store.UID {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	mb := f.boxes[mailbox]
	if mb == nil {
		mb = &storepb.Mailbox{Id: mailbox, UidNext: 1}
		f.boxes[mailbox], f.entries[mailbox] = mb, map[store.UID]*storepb.Entry{}
	}
	sum, _ := mime.Summarize(bytes.NewReader(raw)) // memory can be read
	f.raw, f.sums = append(f.raw, raw), append(f.sums, sum)
	f.stored = append(f.stored, sum.Marshal())
	uid := store.UID(mb.UidNext)
	f.entries[mailbox][uid] = &storepb.Entry{Email: uint64(len(f.raw)), RawBytes: int64(len(raw))}
	if f.dated {
		f.entries[mailbox][uid].InternalDateUnix = time.Now().Unix()
	}
	mb.UidNext++
	mb.HighestModseq++
	mb.Messages++
	mb.SizeBytes += int64(len(raw))
	return uid
}

func (f *fakeMail) expunge(mailbox uint64, uid store.UID) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	mb := f.boxes[mailbox]
	mb.SizeBytes -= f.entries[mailbox][uid].RawBytes
	delete(f.entries[mailbox], uid)
	mb.Messages--
	mb.HighestModseq++
}

func (f *fakeMail) drop(mailbox uint64) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.boxes, mailbox)
	delete(f.entries, mailbox)
}

func (f *fakeMail) tell() {
	if f.changed != nil {
		f.changed(account)
		for _, a := range f.owners {
			f.changed(a)
		}
	}
}

func (f *fakeMail) View() View { f.views.Add(1); f.mu.Lock(); return fakeView{f} }

func (f *fakeMail) Ready() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notReady
}

func (f *fakeMail) setReady(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.notReady = err
}

func (f *fakeMail) OpenBody(ctx context.Context, id store.BodyID) (Body, error) {
	at := int(id[0])<<16 | int(id[1])<<8 | int(id[2])
	if f.fetch != nil {
		if err := f.fetch(ctx, at+1); err != nil {
			return nil, err
		}
	}
	if f.opened.Add(1); f.onOpen != nil {
		f.onOpen()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return fakeBody{bytes.NewReader(f.raw[at]), &f.readBytes}, f.unread
}

type fakeBody struct {
	*bytes.Reader
	read *atomic.Int64
}

func (b fakeBody) ReadAt(p []byte, off int64) (int, error) {
	b.read.Add(int64(len(p)))
	return b.Reader.ReadAt(p, off)
}

func (fakeBody) Close() error { return nil }

// fakeView holds the mail's lock until it is closed.
type fakeView struct{ f *fakeMail }

func (v fakeView) Close() { v.f.mu.Unlock() }

func (v fakeView) Accounts(from store.AccountID, f func(*storepb.Account) bool) error {
	if from <= account {
		f(&storepb.Account{Id: uint64(account)})
	}
	return nil
}

func (v fakeView) Mailboxes(a store.AccountID) (out []*storepb.Mailbox, err error) {
	for _, id := range slices.Sorted(maps.Keys(v.f.boxes)) {
		if cmp.Or(v.f.owners[id], account) != a {
			continue
		}
		mb := v.f.boxes[id]
		out = append(out, &storepb.Mailbox{Id: mb.Id, UidNext: mb.UidNext, HighestModseq: mb.HighestModseq, Messages: mb.Messages, SizeBytes: mb.SizeBytes})
	}
	return out, nil
}

func (v fakeView) Entries(_ store.AccountID, m store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error {
	for uid := from; uid < store.UID(v.f.boxes[uint64(m)].GetUidNext()); uid++ {
		if e := v.f.entries[uint64(m)][uid]; e != nil && !f(uid, e) {
			break
		}
	}
	return nil
}

func (v fakeView) Emails(ids []store.EmailID, f func(int, *storepb.Email) bool) error {
	for i, id := range ids {
		at := int(id) - 1
		body := store.BodyID{byte(at >> 16), byte(at >> 8), byte(at)}
		if !f(i, &storepb.Email{BodyId: body[:], RawBytes: int64(len(v.f.raw[at])), Summary: v.f.stored[at]}) {
			break
		}
	}
	return nil
}

// opened is an index of mail whose Run is not started: build does its work at once.
func opened(t testing.TB, dir string, mail Mail, now func() time.Time) *Index {
	t.Helper()
	x, err := Open(Config{Dir: dir, Mail: mail, Share: 1, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = x.Close() })
	return x
}

func build(t testing.TB, x *Index) {
	t.Helper()
	x.ChangedAll()
	x.work(t.Context())
	if len(x.damaged) > 0 {
		t.Fatal(<-x.damaged)
	}
}

var syllables = strings.Fields(`Nguyễn Văn An hóa đơn hoá đơn tháng bán bạn bàn ban nhà đất đen đến đèn tiền thưởng công ty khách hàng trân trọng cảm ơn quý thúy thuý
	báo giá hợp đồng the invoice for your order meeting on Monday café naïve straße`)

// madeUp is a message in Vietnamese and English as programs write them.
func madeUp(r *rand.Rand) []byte {
	text := func(n int) string {
		var words []string
		for range n {
			w := syllables[r.IntN(len(syllables))]
			if r.IntN(10) == 0 {
				w = fmt.Sprintf("x%x", r.Uint32())
			}
			words = append(words, w+[]string{"", "", "", ",", ".", "!"}[r.IntN(6)])
		}
		return strings.Join(words, " ")
	}
	b64 := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	header := fmt.Sprintf("From: =?utf-8?b?%s?= <an(office)@example.test>\r\nTo: binh%d@example.test\r\nSubject: =?utf-8?b?%s?=\r\nMessage-ID: <%x@example.test>\r\nX-Kind: made-up\r\n",
		b64(text(2)), r.IntN(50), b64(text(4)), r.Uint64())
	switch r.IntN(4) {
	case 0:
		return []byte(header + "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n" + b64(text(60)) + "\r\n")
	case 1:
		return []byte(header + "Content-Type: text/html; charset=utf-8\r\n\r\n<p>" + strings.ReplaceAll(text(60), "a", "&#97;") + "</p>\r\n")
	case 2:
		return []byte(header + "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain; name=report.txt\r\n\r\n" + text(20) +
			"\r\n--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: " + text(3) + "\r\n\r\n" + text(20) + "\r\n--b--\r\n")
	}
	return []byte(header + "\r\n" + text(60) + "\r\n")
}

// corpus are real messages, where there are some, and made-up ones.
func corpus(t testing.TB, n int) (all [][]byte) {
	if dir := os.Getenv("QUORUMAIL_CORPUS"); dir != "" {
		files, err := filepath.Glob(filepath.Join(dir, "eml", "*.eml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%d messages in %s, %v", len(files), dir, err)
		}
		for _, f := range files {
			raw, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, raw)
		}
	}
	r := rand.New(rand.NewPCG(5, 6))
	for len(all) < n {
		all = append(all, madeUp(r))
	}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// scan is the answer of a search that reads every message.
func (f *fakeMail) scan(t testing.TB, email uint64, s *mime.Searcher, q Query) bool {
	raw, sum := f.raw[email-1], f.sums[email-1]
	if q.Field != "" {
		values, _ := sum.FieldValues(q.Field)
		if q.Pattern.Empty() {
			return len(values) > 0
		}
		return slices.ContainsFunc(values, func(v string) bool { return slices.ContainsFunc(mime.SearchedValues(q.Field, v), q.Pattern.In) })
	}
	found, err := s.Find(sum.Structure, bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// checkFind compares an answer of the index with those of scans.
func checkFind(t testing.TB, x *Index, mail *fakeMail, mailbox uint64, q Query, typed string) (sure int) {
	t.Helper()
	found, err := x.Find(t.Context(), account, store.MailboxID(mailbox), q)
	if err != nil {
		t.Fatal(err)
	}
	s := mime.NewSearcher(q.Pattern, q.Headers)
	for uid, e := range mail.entries[mailbox] {
		if uid >= found.Below {
			continue
		}
		has, may := slices.Contains(found.Has, uid), slices.Contains(found.May, uid)
		if want := mail.scan(t, e.Email, s, q); !may && has != want || has && may {
			t.Errorf("%q (headers %v, field %q) in message %d: the index says %v, a scan %v\n%s", typed, q.Headers, q.Field, uid, has, want, mail.raw[e.Email-1])
			return 0
		}
		if !may {
			sure++
		}
	}
	return sure
}

// What the index says is what a scan finds, for words and pieces of texts that are in messages, and for others.
func TestFindAgreesWithScan(t *testing.T) {
	mail := newFakeMail()
	messages := corpus(t, 2*maxMessages+30)
	for _, raw := range messages {
		mail.add(1, raw)
	}
	x := opened(t, t.TempDir(), mail, nil)
	build(t, x)
	if found, err := x.Find(t.Context(), account, 1, Query{Pattern: mime.NewPattern("x")}); err != nil || found.Below < 2*maxMessages {
		t.Fatalf("the index knows the messages below %d, %v", found.Below, err)
	}
	typed := []string{"bán", "ban", "hoá đơn", "hoa don", "đ", "Thúy", "office", "an@example.test", "binh7@example", "message-id: ", "report.txt", "!", ", ", "a", "zzzzzz", "x-kind", "ế", "straße", "strasse"}
	r := rand.New(rand.NewPCG(1, 9))
	for range clustertest.Sized(5, 30, 30) {
		raw := messages[r.IntN(len(messages))]
		i := r.IntN(len(raw))
		typed = append(typed, strings.ToValidUTF8(string(raw[i:min(i+1+r.IntN(40), len(raw))]), ""), syllables[r.IntN(len(syllables))][:1]+"n")
	}
	for _, text := range typed {
		p := mime.NewPattern(text)
		if p.Empty() {
			continue
		}
		for _, q := range []Query{{Pattern: p}, {Pattern: p, Headers: true}, {Pattern: p, Field: "Subject"}, {Pattern: p, Field: "FROM"}, {Pattern: p, Field: "message-id"}} {
			sure := checkFind(t, x, mail, 1, q, text)
			if text == "bán" && q.Field != "message-id" && sure < maxMessages {
				t.Errorf("the index is sure of %d messages only", sure)
			}
		}
	}
	for _, text := range []string{"hoa", "an", "đ", "hoá", "ang", "binh7", "7", "example.test", "test", "hoa don", "ao gia"} {
		for _, anchor := range []mime.Anchor{mime.WordStart, mime.WholeWords} {
			p := mime.NewAnchoredPattern(text, anchor)
			checkFind(t, x, mail, 1, Query{Pattern: p}, text)
			checkFind(t, x, mail, 1, Query{Pattern: p, Field: "to"}, text)
		}
	}
	for _, field := range []string{"Cc", "subject", "references"} {
		checkFind(t, x, mail, 1, Query{Pattern: mime.NewPattern(""), Field: field}, "")
	}
}

func TestExpungedMessagesAreTakenOut(t *testing.T) {
	mail := newFakeMail()
	for _, raw := range corpus(t, 4*maxMessages) {
		mail.add(3, raw)
	}
	now := time.Unix(1e9, 0)
	x := opened(t, t.TempDir(), mail, func() time.Time { return now })
	build(t, x)
	r := rand.New(rand.NewPCG(3, 1))
	q := Query{Pattern: mime.NewPattern("a"), Headers: true}
	for _, share := range []int{10, 2, 1} { // one of so many goes
		for uid := range maps.Clone(mail.entries[3]) {
			if r.IntN(share) == 0 {
				mail.expunge(3, uid)
			}
		}
		now = now.Add(cleanEvery + time.Second)
		build(t, x)
		found, err := x.Find(t.Context(), account, 3, q)
		if err != nil {
			t.Fatal(err)
		}
		for _, uid := range slices.Concat(found.Has, found.May) {
			if mail.entries[3][uid] == nil {
				t.Fatalf("message %d is still known", uid)
			}
		}
		for _, text := range []string{"bán", "ban", "hóa đơn", "example"} {
			checkFind(t, x, mail, 3, Query{Pattern: mime.NewPattern(text), Headers: true}, text)
			checkFind(t, x, mail, 3, Query{Pattern: mime.NewPattern(text), Field: "subject"}, text)
		}
	}
	// A mailbox that is gone leaves nothing.
	mail.drop(3)
	build(t, x)
	it, err := x.db.Iter([]byte{tableBlock}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	if it.First() {
		t.Errorf("%q is left of a mailbox that is gone", it.Key())
	}
}

// Of an attachment that is no text, only the header and the first bytes are read.
func TestAttachmentsAreNotRead(t *testing.T) {
	mail := newFakeMail()
	file := "--b\r\nContent-Type: application/pdf; name=a.pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n" + strings.Repeat("QUJDREVG\r\n", 20_000)
	mail.add(1, []byte("Content-Type: multipart/mixed; boundary=b\r\n\r\n"+file+"--b\r\n\r\ninvoice\r\n"+file+"--b--\r\n"))
	x := opened(t, t.TempDir(), mail, nil)
	build(t, x)
	if n := mail.readBytes.Load(); n > 1000 {
		t.Errorf("%d bytes were read", n)
	}
	if found, err := x.Find(t.Context(), account, 1, Query{Pattern: mime.NewPattern("invoice")}); err != nil || len(found.Has) != 1 {
		t.Errorf("found %v, %v", found, err)
	}
}

// Mail that arrives one message at a time ends up in few blocks, and is read only once.
func TestSmallBlocksAreMerged(t *testing.T) {
	mail := newFakeMail()
	x := opened(t, t.TempDir(), mail, nil)
	r := rand.New(rand.NewPCG(4, 4))
	const n = 192 + 64 + 2*8 + 3
	for range n {
		mail.add(1, madeUp(r))
		build(t, x)
	}
	var sizes []int
	err := x.eachSection(x.db, boxKey(account, 1), sectionMessages, func(_ store.UID, raw []byte) error {
		list, err := readMessages(raw)
		sizes = append(sizes, len(list.uids))
		return err
	})
	if want := []int{192, 64, 8, 8, 1, 1, 1}; err != nil || !slices.Equal(sizes, want) || mail.opened.Load() != n {
		t.Errorf("blocks of %v messages after %d reads, %v; want %v after %d", sizes, mail.opened.Load(), err, want, n)
	}
	for _, text := range []string{"bán", "ban", "hóa đơn", "x7", "binh7@"} {
		for _, q := range []Query{{}, {Headers: true}, {Field: "subject"}, {Field: "to"}} {
			q.Pattern = mime.NewPattern(text)
			if sure := checkFind(t, x, mail, 1, q, text); sure != n && text != "hóa đơn" {
				t.Errorf("%q: the index decides about %d of %d messages", text, sure, n)
			}
		}
	}
}

// What cannot be read, or has too many words, is left to each search.
func TestUnreadMessagesMayMatch(t *testing.T) {
	mail := newFakeMail()
	r := rand.New(rand.NewPCG(8, 8))
	var random strings.Builder
	for random.Len() < maxMessageBytes {
		fmt.Fprintf(&random, "%x ", r.Uint64())
	}
	big := mail.add(1, []byte("Subject: numbers\r\n\r\n"+random.String()))
	for range maxMessages {
		mail.add(1, []byte("Subject: small\r\n\r\nx\r\n"))
	}
	x := opened(t, t.TempDir(), mail, nil)
	build(t, x)
	found, err := x.Find(t.Context(), account, 1, Query{Pattern: mime.NewPattern("absent")})
	if err != nil || !slices.Equal(found.May, []store.UID{big}) || len(found.Has) > 0 {
		t.Errorf("with too many words: %v, %v", found, err)
	}
	mail.unread = errors.New("the disk is gone")
	for range 2 * maxMessages {
		mail.add(2, []byte("\r\n"))
	}
	build(t, x)
	if found, err := x.Find(t.Context(), account, 2, Query{Pattern: mime.NewPattern("absent")}); err != nil || len(found.May) != 2*maxMessages {
		t.Errorf("unread: %d messages may match, %v", len(found.May), err)
	}
}

// An index that is damaged, or of other mail, is built anew.
func TestDamagedIndexIsBuiltAnew(t *testing.T) {
	mail := newFakeMail()
	for _, raw := range corpus(t, maxMessages) {
		mail.add(1, raw)
	}
	q := Query{Pattern: mime.NewPattern("ban")}
	dir := t.TempDir()
	want := -1
	for _, harm := range []func(){
		func() {},
		func() {
			files, err := filepath.Glob(filepath.Join(dir, "*", "*"))
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				if strings.Contains(f, "MANIFEST") {
					if err := os.WriteFile(f, []byte("rubbish"), 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
		},
		func() {
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		},
	} {
		harm()
		x := opened(t, dir, mail, nil)
		build(t, x)
		found, err := x.Find(t.Context(), account, 1, q)
		if err != nil || want >= 0 && len(found.Has) != want || len(found.Has) == 0 {
			t.Errorf("%d messages are found, %v, want %d", len(found.Has), err, want)
		}
		want = len(found.Has)
		// A block that does not decode while the node runs.
		b := x.db.NewBatch()
		if err := errors.Join(b.Set(blockKey(boxKey(account, 1), sectionMessages, 1), []byte("rubbish")), b.Commit(false), b.Close()); err != nil {
			t.Fatal(err)
		}
		if _, err := x.Find(t.Context(), account, 1, q); err == nil {
			t.Error("rubbish was taken for a block")
		}
		if err := x.beginAnew(<-x.damaged); err != nil {
			t.Fatal(err)
		}
		build(t, x)
		if found, err := x.Find(t.Context(), account, 1, q); err != nil || len(found.Has) != want {
			t.Errorf("after damage %d messages are found, %v, want %d", len(found.Has), err, want)
		}
		if err := x.Close(); err != nil {
			t.Error(err)
		}
	}
	x, err := Open(Config{Dir: dir, Mail: mail, Mark: []byte("other")})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	if found, err := x.Find(t.Context(), account, 1, q); err != nil || found.Below != 0 {
		t.Errorf("an index of other mail answers %v, %v", found, err)
	}
}

func TestRunEnds(t *testing.T) {
	mail := newFakeMail()
	for _, raw := range corpus(t, 3*maxMessages) {
		mail.add(1, raw)
	}
	x := opened(t, t.TempDir(), mail, nil)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- x.Run(ctx) }()
	for {
		found, err := x.Find(t.Context(), account, 1, Query{Pattern: mime.NewPattern("x")})
		if err != nil {
			t.Fatal(err)
		}
		if found.Below > 0 {
			break
		}
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

var _ io.ReaderAt = fakeBody{}
