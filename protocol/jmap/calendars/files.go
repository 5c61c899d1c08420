package calendars

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/holidays"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

const (
	maxImportBytes = 20 << 20
	// maxFailures bounds the failures that an import lists.
	maxFailures = 1000
	// holidaysID is the id of the calendar that CalendarFile/holidays fills.
	holidaysID = "holidays-vn"
)

type fileArgs struct {
	AccountID  string `json:"accountId"`
	CalendarID string `json:"calendarId"`
}

type importArgs struct {
	fileArgs
	BlobID string `json:"blobId"`
}

func (s *service) importFile(ctx context.Context, c *jmapd.Call, args *importArgs) (jmap.Object, error) {
	ref, ok := parseCalendarID(c.Resolve(args.CalendarID))
	if !ok || ref.ID == calstore.InboxID {
		return nil, asMethodError(errNoCalendar)
	}
	if err := checkFormat(c); err != nil {
		return nil, err
	}
	items, err := readFile(ctx, c, args.BlobID)
	if err != nil {
		return nil, asMethodError(err)
	}
	res, err := s.Service.ImportEach(ctx, userOf(c), ref, items, true)
	if stored := res.Created + res.Updated; err != nil && stored > 0 { // RFC 8620 §3.6.2: other errors mean that nothing changed
		return nil, jmap.Fail("serverPartialFail", "the import stopped after %d events (%s): import the file again to add the rest", stored, store.ErrorText(err))
	}
	failed := []jmap.Object{}
	for _, f := range res.Failed[:min(len(res.Failed), maxFailures)] {
		failed = append(failed, jmap.Object{"title": f.Title, "reason": f.Err.Error()})
	}
	return jmap.Object{"accountId": args.AccountID, "created": res.Created, "updated": res.Updated, "unchanged": res.Unchanged, "failed": failed}, asMethodError(err)
}

// readFile does not use Call.ReadBlob, which reserves more memory than a large calendar can get.
func readFile(ctx context.Context, c *jmapd.Call, blobID string) (iter.Seq[calservice.ImportItem], error) {
	raw, err := c.LoadBlob(ctx, blobID, maxImportBytes)
	if errors.Is(err, store.ErrTooLarge) && !errors.Is(err, membudget.ErrTooLarge) {
		return nil, jmap.Fail("requestTooLarge", "a file cannot exceed %d MiB: split it, or ask an administrator to import it", maxImportBytes>>20)
	} else if err != nil {
		return nil, err
	}
	return calservice.SplitFile(c.Memory(), raw)
}

// leasedText is a text that draws on the memory budget as it grows.
type leasedText struct {
	strings.Builder
	meter *membudget.Meter
}

func (t *leasedText) Write(b []byte) (int, error) {
	if err := t.meter.Add(4 * int64(len(b))); err != nil { // the response copies it
		return 0, err
	}
	return t.Builder.Write(b)
}

func (x *session) exportFile(args *fileArgs) (jmap.Object, error) {
	c, err := x.calendar(args.CalendarID)
	if err != nil {
		return nil, err
	}
	text := &leasedText{meter: x.call.Memory().Meter("the exported calendar")}
	err = x.home.Export(c, text)
	return jmap.Object{"accountId": args.AccountID, "text": text.String()}, err
}

type holidaysArgs struct {
	AccountID string `json:"accountId"`
	Language  string `json:"language"`
}

func (s *service) addHolidays(ctx context.Context, c *jmapd.Call, args *holidaysArgs) (jmap.Object, error) {
	ref := calstore.Ref{Owner: c.User.Account, ID: holidaysID}
	name := i18n.New("calendar.holidays-name", "Holidays in Vietnam").In(args.Language)
	err := s.update(ctx, c, func(x *session) error {
		_, err := x.home.Calendar(ref)
		if errors.Is(err, store.ErrNotFound) {
			_, err = x.tx.CreateCalendar(calstore.Calendar{Ref: ref, Preferences: calstore.Preferences{Name: name}, Transparent: true})
		}
		return err
	})
	if err != nil {
		return nil, asMethodError(err)
	}
	items, err := calservice.ReadFile(holidays.Vietnam(args.Language, s.Now().Year()-1))
	if err != nil {
		return nil, err
	}
	res, err := s.Service.Import(ctx, userOf(c), ref, items, true)
	if len(res.Failed) > 0 {
		err = cmp.Or(err, res.Failed[0].Err)
	}
	return jmap.Object{"accountId": args.AccountID, "calendarId": calendarID(ref)}, asMethodError(err)
}
