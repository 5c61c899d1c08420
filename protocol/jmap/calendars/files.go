package calendars

import (
	"cmp"
	"context"
	"errors"
	"io"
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
	res, err := s.Service.Import(ctx, userOf(c), ref, items, true)
	failed := []jmap.Object{}
	for _, f := range res.Failed[:min(len(res.Failed), maxFailures)] {
		failed = append(failed, jmap.Object{"title": f.Title, "reason": f.Err.Error()})
	}
	return jmap.Object{"accountId": args.AccountID, "created": res.Created, "updated": res.Updated, "unchanged": res.Unchanged, "failed": failed}, asMethodError(err)
}

// readFile does not use Call.ReadBlob, which reserves more memory than a large calendar can get.
func readFile(ctx context.Context, c *jmapd.Call, blobID string) ([]calservice.ImportItem, error) {
	r, err := c.OpenBlob(ctx, blobID)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	raw, err := c.Memory().ReadAll(io.LimitReader(r, maxImportBytes+1))
	if err != nil {
		return nil, err
	} else if len(raw) > maxImportBytes {
		return nil, jmap.Fail("requestTooLarge", "a file cannot exceed %d MiB: split it, or ask an administrator to import it", maxImportBytes>>20)
	}
	if err := c.Memory().Grow(treeBytes(raw)); err != nil {
		return nil, err
	}
	return calservice.ReadFile(raw)
}

// treeBytes estimates the memory for a parsed file, and for its objects as text.
func treeBytes(raw []byte) (n int64) {
	for _, b := range raw {
		if n += 3; b == '\n' || b == '\r' || b == ';' || b == ',' {
			n += 50
		}
	}
	return n
}

// leasedText is a text that draws on the memory budget as it grows.
type leasedText struct {
	strings.Builder
	lease *membudget.Lease
}

func (t *leasedText) Write(b []byte) (int, error) {
	if err := t.lease.Grow(4 * int64(len(b))); err != nil { // the response copies it
		return 0, err
	}
	return t.Builder.Write(b)
}

func (x *session) exportFile(args *fileArgs) (jmap.Object, error) {
	c, err := x.calendar(args.CalendarID)
	if err != nil {
		return nil, err
	}
	text := &leasedText{lease: x.call.Memory()}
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
