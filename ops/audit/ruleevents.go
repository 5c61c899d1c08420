package audit

import (
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// ruleEvents are the changes of rules and routes that only the state's own list has: they were made through a program without this log.
func (s search) ruleEvents(v *state.View) (found []admin.AuditEntry, err error) {
	servers, err := v.EverServers()
	if err != nil || !s.reader.Site {
		return nil, err
	}
	names := map[string]string{}
	for _, server := range servers {
		names[server.Id] = server.Name
	}
	var failed error
	err = v.Audit(func(event *storepb.AuditEvent) bool {
		at := time.UnixMilli(event.UnixMs).UTC()
		e := admin.AuditEntry{ID: newID(at, 0, crc32.ChecksumIEEE([]byte(event.Text))), Time: at, Node: cmp.Or(names[event.Server], event.Server),
			Who: event.Who, Via: admin.ViaLocal, Method: "policy", Text: event.Text, Outcome: admin.OutcomeDone}
		if strings.HasPrefix(event.Text, "route") {
			e.Method = "route"
		}
		if s.matches(entry{AuditEntry: e}) {
			var known bool
			if known, failed = recorded(v, e); !known {
				found = append(found, e)
			}
		}
		return failed == nil
	})
	return found, errors.Join(err, failed)
}

// recorded tells whether the event's node made an entry of its family within some seconds of it. Where that is missed, a change is listed twice.
func recorded(v *state.View, event admin.AuditEntry) (found bool, err error) {
	const span = time.Duration(1 << 32) // of the keys that share their first four bytes
	for _, offset := range []time.Duration{0, -span, span} {
		err = v.EachMemo(record.Site, entries.Kind, timeKey(event.Time.Add(offset))[:4], func(_ []byte, m *storepb.Memo) bool {
			var e entry
			found = json.Unmarshal(m.Value, &e) == nil && e.Node == event.Node && admin.Within(e.Method, event.Method)
			return !found
		})
		if found || err != nil {
			break
		}
	}
	return found, err
}
