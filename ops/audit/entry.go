package audit

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

const (
	keyBytes       = 8 + 8 + 4
	maxNameBytes   = 320
	maxDetailBytes = 1000
)

// entry is what is stored.
type entry struct {
	admin.AuditEntry
	ActorDomains []string `json:"actor_domains,omitempty"` // none: the actor administers all
}

func timeKey(t time.Time) []byte { return binary.BigEndian.AppendUint64(nil, ^uint64(t.UnixNano())) }

func newID(t time.Time, actor uint64, distinct uint32) string {
	return hex.EncodeToString(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(timeKey(t), actor), distinct))
}

// The numbers of actors, besides those of accounts.
const (
	machines   = 0
	byToken    = 1 << 63 // added to the account that has made it
	ofMachines = 1 << 62 // added, with byToken, to the hash of a token's name
)

// actorNumber says whose share of the log a caller fills. An account's tokens have one together, for it can make ever new ones.
func actorNumber(c admin.Caller) uint64 {
	switch {
	case c.Via != admin.ViaToken:
		return uint64(c.Account)
	case c.Account != 0:
		return byToken | uint64(c.Account)
	}
	name := fnv.New64a()
	name.Write([]byte(c.Name))
	return byToken | ofMachines | name.Sum64()
}

func actorOf(key []byte) uint64 { return binary.BigEndian.Uint64(key[8:]) }

func (e entry) key() []byte {
	key, _ := hex.DecodeString(e.ID) // the spool, whose files could be damaged, checks the length
	return key
}

func (l *Log) newEntry(c admin.Call) entry {
	now := l.cfg.Now().UTC()
	if c.Method.Who == admin.Auditors { // domain administrators must not see what an auditor looks for
		c.Caller.Domains = nil
	}
	return entry{ActorDomains: c.Caller.Domains, AuditEntry: admin.AuditEntry{ID: newID(now, actorNumber(c.Caller), rand.Uint32()), Time: now, Node: l.cfg.Node,
		Who: shorten(c.Caller.Name, maxNameBytes), Via: c.Caller.Via, From: c.Caller.From, Method: c.Method.Name,
		Subject: shorten(l.subjectName(c.Subject), maxNameBytes), Details: details(c), Outcome: admin.OutcomeUnknown}}
}

// subjectName gives the address of an account that a request names by its number.
func (l *Log) subjectName(subject string) string {
	id, err := strconv.ParseUint(subject, 10, 64)
	if err != nil {
		return subject
	}
	v := l.cfg.Store.View()
	defer v.Close()
	if account, err := v.Account(store.AccountID(id)); err == nil {
		return account.Address
	}
	return subject
}

// Fields that are no secrets can still hold one: the path of a webhook's URL, a password in front of a host, a token in the place of its
// name. The patterns work on JSON.
var (
	userInfo = lazy.Regexp(`(\w+://)?(?:[^\s"\\:/]|\\.)+:(?:[^\s"\\]|\\.)+@`)
	token    = lazy.Regexp(`qma_\w+`)
	urlPath  = lazy.Regexp(`(://[^\s"\\/?#]+)[/?#](?:[^\s"\\]|\\.)+`)
)

func details(c admin.Call) map[string]any {
	kept := map[string]any{}
	for name, value := range c.Details {
		raw, err := json.Marshal(withoutSecrets(value))
		if err != nil {
			continue
		}
		if c.Method.Who != admin.Auditors { // an auditor's query must be kept as it was asked
			raw = urlPath().ReplaceAll(userInfo().ReplaceAll(raw, []byte("${1}…@")), []byte("${1}/…"))
		}
		raw = token().ReplaceAll(raw, []byte("…"))
		if kept[name] = json.RawMessage(raw); len(raw) > maxDetailBytes || !json.Valid(raw) {
			kept[name] = shorten(string(raw), maxDetailBytes)
		}
	}
	if name, _ := c.Details["name"].(string); c.Method.Name == "set" {
		if _, err := config.FindSetting(name); err != nil { // no setting is a secret, but somebody may try "relay.password"
			delete(kept, "value")
		}
	}
	return kept
}

var secretName = lazy.Regexp(`(?i)pass|pw|secret|token|credential|key`)

// withoutSecrets hides a password that somebody has put among named settings, instead of into its own field.
func withoutSecrets(value any) any {
	settings, ok := value.(map[string]string)
	if !ok {
		return value
	}
	settings = maps.Clone(settings)
	for name := range settings {
		if secretName().MatchString(name) {
			settings[name] = "…"
		}
	}
	return settings
}

func shorten(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "") + "…"
}

// outcomeOf keeps no error's text, which may quote what was sent.
func outcomeOf(err error) string {
	switch {
	case err == nil:
		return admin.OutcomeDone
	case errors.Is(err, store.ErrUnknownOutcome), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return admin.OutcomeUnknown
	case errors.Is(err, store.ErrDenied):
		return admin.OutcomeDenied
	}
	return admin.OutcomeFailed
}

func (e entry) text() string {
	if e.Text != "" {
		return e.Text
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(e.Details)) {
		raw, _ := json.Marshal(e.Details[name]) // it was JSON before
		words = append(words, name+"="+string(raw))
	}
	return strings.Join(words, " ")
}

func (e entry) line() string {
	return strings.Join([]string{e.Who, e.From, e.Method, e.Subject, e.text()}, " ")
}
