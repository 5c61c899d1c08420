package calservice_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

func event(uid string, lines ...string) []byte {
	return caltest.Event(uid, append([]string{"DTSTART:20400102T090000Z", "DTEND:20400102T100000Z"}, lines...)...)
}

func (r *rig) names(user string, ref calstore.Ref) (list []string) {
	r.t.Helper()
	r.must(r.in(user, ref, func(tx *calservice.Tx, c *calservice.Calendar) error {
		return tx.Entries(c, func(e *calservice.Entry) (bool, error) {
			list = append(list, e.Name)
			return true, nil
		})
	}))
	return list
}

func (r *rig) data(user string, ref calstore.Ref, name string) (data []byte, err error) {
	err = r.in(user, ref, func(tx *calservice.Tx, c *calservice.Calendar) error {
		e, err := tx.Entry(c, name)
		if err == nil {
			data, err = tx.Data(c, e)
		}
		return err
	})
	return data, err
}

func (r *rig) usage(address string) int64 {
	v := r.Store.View()
	defer v.Close()
	u, err := v.Usage(r.Account(address))
	r.must(err)
	return u.Bytes
}

func (r *rig) createCalendar(user, id string) calstore.Ref {
	r.t.Helper()
	r.must(r.Service.Update(r.t.Context(), r.User(user), func(tx *calservice.Tx) error {
		_, err := tx.CreateCalendar(calstore.Calendar{Ref: calstore.Ref{ID: id}})
		return err
	}))
	return calstore.Ref{Owner: r.Account(user), ID: id}
}

func TestBytesAreStoredUnchangedAndCharged(t *testing.T) {
	r := newRig(t)
	data := bytes.ReplaceAll(event("e", "x-odd;a=\"b\":c", "DESCRIPTION:"+string(bytes.Repeat([]byte("a"), 5000))), []byte("\r"), nil)
	r.equal("altered", r.put(an, "e.ics", data).Altered, false)
	stored, err := r.data(an, r.Default(an), "e.ics")
	r.must(err)
	r.equal("data", stored, data)
	r.equal("charged", r.usage(an) > 5000, true)

	r.changeAccount(an, func(a *storepb.Account) { a.QuotaBytes = 8000 })
	_, err = r.putAs(an, r.Default(an), "f.ics", bytes.Replace(data, []byte("UID:e"), []byte("UID:f"), 1), calservice.Options{})
	r.fails(err, store.ErrOverQuota)
	r.remove(an, "e")
	r.equal("released", r.usage(an) < 300, true)
}

func TestRefusedObjects(t *testing.T) {
	r := newRig(t)
	r.put(an, "e.ics", event("e"))
	for class, data := range map[error][]byte{
		calendar.ErrSyntax:            []byte("hello"),
		calendar.ErrTooComplex:        event("f", "RRULE:FREQ=SECONDLY"),
		calservice.ErrUnsupportedType: caltest.Calendar("BEGIN:VJOURNAL", "UID:j", "END:VJOURNAL"),
		store.ErrTooLarge:             event("f", "DESCRIPTION:"+string(bytes.Repeat([]byte("a"), calservice.MaxObjectBytes))),
	} {
		_, err := r.putAs(an, r.Default(an), "f.ics", data, calservice.Options{})
		r.fails(err, class)
	}
	for name, uid := range map[string]string{"e.ics": "other", "f.ics": "e"} {
		_, err := r.putAs(an, r.Default(an), name, event(uid), calservice.Options{})
		if conflict, ok := errors.AsType[*calservice.UIDConflict](err); !ok || conflict.Existing.Name != "e.ics" {
			t.Errorf("%s with the UID %s: %v", name, uid, err)
		}
	}
}

func TestLevelsOfSharing(t *testing.T) {
	r := newRig(t)
	r.put(an, "open.ics", event("open", "SUMMARY:secret"))
	r.put(an, "private.ics", event("private", "SUMMARY:secret", "CLASS:PRIVATE"))
	r.addAlias(&storepb.Alias{Address: "team@example.org", Targets: []string{binh}, Group: true})
	ref := r.Default(an)
	_, err := r.data(binh, ref, "open.ics")
	r.fails(err, store.ErrNotFound)
	for level, g := range map[calstore.Level]calstore.Grantee{calstore.FreeBusy: {Domain: "example.org"}, calstore.ReadOnly: {Group: "team@example.org"}, calstore.ReadWrite: {Account: r.Account(binh)}} {
		r.share(an, calstore.Share{Grantee: g, Level: level})
		for name, readable := range map[string]bool{"open": level >= calstore.ReadOnly, "private": false} {
			data, err := r.data(binh, ref, name+".ics")
			r.must(err)
			r.equal(fmt.Sprint(name, " is readable at level ", level), bytes.Contains(data, []byte("secret")), readable)
			_, err = r.putAs(binh, ref, name+".ics", event(name, "SUMMARY:secret"), calservice.Options{})
			r.equal(fmt.Sprint(name, " is writable at level ", level), err == nil, readable && level == calstore.ReadWrite)
		}
	}
	r.changeAccount(an, func(a *storepb.Account) { a.Suspended = true })
	_, err = r.data(binh, ref, "open.ics")
	r.fails(err, store.ErrNotFound)

	outsider := calstore.Share{Grantee: calstore.Grantee{Account: r.Account("dung@other.test")}, Level: calstore.ReadOnly}
	r.fails(r.in(chi, r.Default(chi), func(tx *calservice.Tx, c *calservice.Calendar) error {
		return tx.ChangeCalendar(c, func(c *calstore.Calendar) error { c.Shares = []calstore.Share{outsider}; return nil })
	}), store.ErrInvalid)
}

func TestSecretLink(t *testing.T) {
	r := newRig(t)
	r.put(an, "e.ics", event("e", "SUMMARY:secret"))
	create := func(level calstore.Level) (token string) {
		r.must(r.Service.Update(t.Context(), r.User(an), func(tx *calservice.Tx) (err error) {
			token, err = tx.CreateLink(calstore.DefaultID, level)
			return err
		}))
		return token
	}
	var feed bytes.Buffer
	read := func(token string) error {
		feed.Reset()
		return r.Service.ReadLink(t.Context(), token, func(h *calservice.Home, c *calservice.Calendar) error { return h.Export(c, &feed) })
	}
	first := create(calstore.ReadOnly)
	r.must(read(first))
	r.equal("titles in the feed", bytes.Count(feed.Bytes(), []byte("secret")), 1)
	second := create(calstore.FreeBusy)
	r.fails(read(first), store.ErrNotFound)
	r.must(read(second))
	r.equal("events and titles", []int{bytes.Count(feed.Bytes(), []byte("BEGIN:VEVENT")), bytes.Count(feed.Bytes(), []byte("secret"))}, []int{1, 0})
	r.changeAccount(an, func(a *storepb.Account) { a.Suspended = true })
	r.fails(read(second), store.ErrNotFound)
}

func TestBusyTimes(t *testing.T) {
	r := newRig(t)
	r.put(binh, "a.ics", event("a"))
	r.put(binh, "free.ics", caltest.Event("free", "DTSTART:20400102T120000Z", "DURATION:PT1H", "TRANSP:TRANSPARENT"))
	r.put(binh, "day.ics", caltest.Event("day", "DTSTART;VALUE=DATE:20400103"))
	r.put(an, "asked.ics", meeting("asked", an, "20400102T1400", binh))
	r.put(an, "refused.ics", meeting("refused", an, "20400102T1500", binh))
	r.edit(binh, "refused", answering(binh, "DECLINED"))
	day := calendar.Range{Start: at("20400102").Wall, End: at("20400103").Wall}
	r.must(r.Service.Read(t.Context(), r.User(chi), func(h *calservice.Home) error {
		periods, err := h.Busy(binh, day, "")
		var list []string
		for _, p := range periods {
			list = append(list, fmt.Sprint(p.Start.Hour(), "-", p.End.Hour(), " ", p.Type))
		}
		r.equal("periods", list, "[9-10 BUSY 14-15 BUSY-TENTATIVE 17-0 BUSY]")
		return err
	}))
	r.fails(r.Service.Read(t.Context(), r.User("dung@other.test"), func(h *calservice.Home) error {
		_, err := h.Busy(binh, day, "")
		return err
	}), store.ErrNotFound)
}

// follower is a client that keeps a calendar by synchronization.
type follower struct {
	token string
	etags map[string]string
}

func (f *follower) sync(r *rig, ref calstore.Ref, limit int) (truncated bool, err error) {
	err = r.in(an, ref, func(tx *calservice.Tx, c *calservice.Calendar) error {
		res, err := tx.Sync(c, f.token, limit)
		if err != nil {
			return err
		}
		for _, change := range res.Changes {
			if delete(f.etags, change.Name); !change.Deleted {
				f.etags[change.Name] = tx.ETag(c, change.Entry)
			}
		}
		f.token, truncated = res.Token, res.Truncated
		return nil
	})
	return truncated, err
}

func TestSyncReportsEveryChange(t *testing.T) {
	r, random := newRig(t), rand.New(rand.NewPCG(1, 2))
	refs := []calstore.Ref{r.Default(an), r.createCalendar(an, "other")}
	client := &follower{etags: map[string]string{}}
	for range 300 {
		r.must(r.in(an, refs[random.IntN(2)], func(tx *calservice.Tx, c *calservice.Calendar) error {
			for range 1 + random.IntN(4) {
				name := fmt.Sprint(random.IntN(12))
				to, _ := tx.Calendar(refs[random.IntN(2)])
				var err error
				switch random.IntN(4) {
				case 0:
					err = tx.Delete(c, name, calservice.Options{})
				case 1:
					_, err = tx.Move(c, name, to, fmt.Sprint(random.IntN(12)))
				default:
					_, err = tx.Put(c, name, event(name), calservice.Options{})
				}
				if err != nil && !calservice.IsRefusal(err) {
					return err
				}
			}
			return nil
		}))
		if random.IntN(30) == 0 {
			client = &follower{etags: map[string]string{}}
		}
		truncated, err := client.sync(r, refs[0], 1+random.IntN(3))
		r.must(err)
		fresh := &follower{etags: map[string]string{}}
		_, err = fresh.sync(r, refs[0], 0)
		r.must(err)
		if r.equal("objects", len(fresh.etags), len(r.names(an, refs[0]))); !truncated && !maps.Equal(client.etags, fresh.etags) {
			t.Fatalf("the client has %v, and the server %v", client.etags, fresh.etags)
		}
	}
}

func TestImportAndDeleteALargeCalendar(t *testing.T) {
	r := newRig(t)
	ref := r.createCalendar(an, "work")
	lines := []string{meetingItem("m", an, "20400102T0900", binh), caltest.Item("bad", "DTSTART:tomorrow")}
	for i := range 600 {
		lines = append(lines, caltest.Item(fmt.Sprint(i), "DTSTART:20400102T090000Z"))
	}
	items, err := calservice.ReadFile(caltest.Calendar(lines...))
	r.must(err)
	for _, want := range []string{"[601 0 1]", "[0 601 1]"} {
		res, err := r.Service.Import(t.Context(), r.User(an), ref, items, true)
		r.must(err)
		r.equal("created, unchanged, failed", []int{res.Created, res.Unchanged, len(res.Failed)}, want)
	}
	r.equal("mail and copy", []any{r.mail(), r.answers(binh, "m", binh)}, "[[] no copy]")

	client := &follower{etags: map[string]string{}}
	_, err = client.sync(r, ref, 0)
	r.must(err)
	r.must(r.Service.DeleteCalendar(t.Context(), r.User(an), ref))
	r.equal("released", r.usage(an) < 100, true)
	v := r.Store.View()
	defer v.Close()
	trash, err := calstore.Trash.List(v, ref.Owner, calstore.TrashPrefix)
	r.must(err)
	r.equal("items in the trash", len(trash), 601)
	_, err = client.sync(r, r.createCalendar(an, "work"), 0)
	r.fails(err, calstore.ErrChangesUnknown)
}
