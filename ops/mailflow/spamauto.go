package mailflow

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/learn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// autoLearnEvery is how often the leader looks for mail to learn automatically.
const autoLearnEvery = 15 * time.Second

// autoTrainer connects automatic learning and spam traps to the settings and to SMTP.
type autoTrainer struct {
	*learn.Auto
	state  record.Viewer
	lookup config.Lookup
}

func (f *Flow) newAutoTrainer() *autoTrainer {
	lookup := f.Directory.Lookup
	return &autoTrainer{state: f.Replica, lookup: lookup, Auto: learn.NewAuto(f.SpamSite, learn.AutoConfig{
		LearnsHam: func() bool { return config.SpamFilter.From(lookup) && config.SpamAutoLearn.From(lookup) },
		IsBlocked: func(id store.AccountID) bool { return f.filters.outbound.IsBlocked(id) },
		Now:       time.Now})}
}

func (f *Flow) runAutoTrainer(ctx context.Context) {
	f.filters.spam.repeat(ctx, autoLearnEvery, func() error { return task.WhileLeader(ctx, f.Cluster.IsLeader, f.filters.auto.Learn) })
}

// noteSent offers a user's message for training, unless filtering objected to it.
func (t *autoTrainer) noteSent(m *filter.Message, v filter.Verdict) {
	if m.Account != 0 && v.Action < filter.Junk && m.Open != nil && !m.From.IsNull() {
		t.CaptureSent(store.AccountID(m.Account), m.Open)
	}
}

// Traps returns the spam traps for SMTP sessions.
func (f *Flow) Traps() smtpd.Traps { return f.filters.auto }

// IsTrap implements smtpd.Traps. An account or alias that is created later wins over the trap, and
// so does one that cannot be ruled out.
func (t *autoTrainer) IsTrap(a smtp.Address) bool {
	address := a.Canonical()
	if stored, _ := t.lookup(config.SpamTraps.Name); !strings.Contains(stored, address) {
		return false // without parsing the setting for every recipient
	}
	if !slices.Contains(config.SpamTraps.From(t.lookup), address) {
		return false
	}
	v := t.state.View()
	defer v.Close()
	used, err := isInUse(v, address)
	return !used && err == nil
}

// Trapped implements smtpd.Traps.
func (t *autoTrainer) Trapped(client netip.Addr, sender smtp.Address, message []byte) {
	t.CaptureTrapped(client, sender, message)
}

// isInUse reports whether an account, an alias or a group has exactly this address.
func isInUse(v *state.View, address string) (bool, error) {
	address, err := v.PrimaryAddress(address)
	if err == nil {
		_, err = v.AccountByAddress(address)
	}
	if errors.Is(err, store.ErrNotFound) {
		_, err = v.Alias(address)
	}
	return err == nil, store.IgnoreNotFound(err)
}

// try rejects a new value of spam.traps with an address that would not work as a trap.
func (t *autoTrainer) try(name, value string) error {
	if name != config.SpamTraps.Name {
		return nil
	}
	v := t.state.View()
	defer v.Close()
	for _, address := range config.SpamTraps.From(func(string) (string, bool) { return value, true }) {
		if _, err := v.Domain(address[strings.LastIndexByte(address, '@')+1:]); errors.Is(err, store.ErrNotFound) {
			return i18n.Errorf(store.ErrInvalid, "mailflow.trap-not-local", "%s cannot be a spam trap, because it is not in one of your domains", address)
		}
		if used, err := isInUse(v, address); err != nil {
			return err
		} else if used {
			return i18n.Errorf(store.ErrInvalid, "mailflow.trap-in-use", "%s cannot be a spam trap, because an account, alias or group has that address; choose an unused address", address)
		}
	}
	return nil
}
