package calendars

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/jscalendar"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// parseSteps is the budget of one CalendarEvent/parse.
const parseSteps = 10 * calendar.ObjectSteps

type parseArgs struct {
	AccountID  string   `json:"accountId"`
	BlobIDs    []string `json:"blobIds"`
	Properties []string `json:"properties"`
}

type parseResult struct {
	AccountID   string                       `json:"accountId"`
	Parsed      map[string][]json.RawMessage `json:"parsed"`
	NotFound    []string                     `json:"notFound"`
	NotParsable []string                     `json:"notParsable"`
}

func parseEvents(ctx context.Context, c *jmapd.Call, args *parseArgs) (*parseResult, error) {
	blobs := &jmap.GetArgs{IDs: args.BlobIDs, Properties: args.Properties}
	if err := blobs.Prepare(c.Resolve); err != nil {
		return nil, err
	}
	res, budget := &parseResult{AccountID: args.AccountID}, calendar.NewBudget(parseSteps)
	for _, id := range blobs.IDs {
		events, err := parseBlob(ctx, c, id, blobs.Properties, budget)
		switch {
		case errors.Is(err, membudget.ErrTooLarge):
			return nil, err
		case errors.Is(err, store.ErrNotFound):
			res.NotFound = append(res.NotFound, id)
		case calservice.IsRefusal(err) || err == nil && events == nil:
			res.NotParsable = append(res.NotParsable, id)
		case err != nil:
			return nil, err
		default:
			jmap.Put(&res.Parsed, id, events)
		}
	}
	return res, nil
}

func parseBlob(ctx context.Context, c *jmapd.Call, id string, properties []string, budget *calendar.Budget) (events []json.RawMessage, err error) {
	raw, err := c.ReadBlob(ctx, id, calservice.MaxObjectBytes)
	if err != nil {
		return nil, err
	}
	roots, err := calendar.ParseAll(raw)
	if err != nil {
		return nil, err
	}
	patches, output := patchMeter(c), c.Memory().Meter("the events of this file")
	for _, root := range calendar.Split(roots...) {
		o, err := calendar.NewObject(root)
		if err != nil || o.Type != calendar.Event {
			continue
		}
		s := jscalendar.Open(o, budget)
		s.Memory = patches
		event, span := s.Event(), s.Span(nil)
		if err := budget.Err(); err != nil {
			return nil, err
		}
		if method := roots[0].Keyword("METHOD"); method != "" {
			event["method"] = strings.ToLower(method)
		}
		if properties != nil {
			event["utcStart"], event["utcEnd"] = jmap.UTCDate(span.Start), jmap.UTCDate(span.End)
		}
		encoded, err := jmap.Marshal(pick(event, properties))
		patches.Release()
		if err := cmp.Or(err, output.Add(3*int64(len(encoded)))); err != nil {
			return nil, err
		}
		events = append(events, encoded)
	}
	return events, nil
}
