package push

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
)

// calendarAlert is the pseudo-type by which a device asks for reminders (JMAP for Calendars).
const calendarAlert = "CalendarAlert"

const (
	// maxWaitingAlerts bounds the reminders that wait for one device. Further ones are dropped.
	maxWaitingAlerts = 32
	// alertAttempts is how often a reminder is offered to a push service that fails.
	alertAttempts = 5
)

// Alert is the reminder of a calendar event.
type Alert struct {
	EventID, UID, AlertID string
	RecurrenceID          string // a LocalDateTime; "" if the event does not recur
	Title                 string
	Start                 time.Time
}

// alertMessage is an Alert as it is sent.
type alertMessage jmap.Object

// AlertAccounts returns the accounts that have a device for reminders. It returns none unless this
// node is the leader.
func (p *Pusher) AlertAccounts() []store.AccountID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.alerts))
}

// Alert sends a reminder to the devices of an account. It does not wait for them.
func (p *Pusher) Alert(account store.AccountID, alert Alert) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, waiting := range p.alerts[account] {
		select {
		case waiting <- alert:
		default:
		}
	}
}

// acceptAlerts returns the channel for a device's reminders, and a function that removes it.
func (p *Pusher) acceptAlerts(account store.AccountID) (alerts <-chan Alert, stop func()) {
	waiting := make(chan Alert, maxWaitingAlerts)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.alerts[account] = append(p.alerts[account], waiting)
	return waiting, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.alerts[account] = slices.DeleteFunc(p.alerts[account], func(c chan Alert) bool { return c == waiting }); len(p.alerts[account]) == 0 {
			delete(p.alerts, account)
		}
	}
}

// serveAlerts sends a device its reminders, until ctx or the subscription ends.
func (p *Pusher) serveAlerts(ctx context.Context, d device) {
	alerts, stop := p.acceptAlerts(d.user.Account)
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return
		case alert := <-alerts:
			if errors.Is(p.sendAlert(ctx, d, alert), errGone) && p.remove(ctx, d.user.Account, d.ID) == nil {
				return
			}
		}
	}
}

func (p *Pusher) sendAlert(ctx context.Context, d device, alert Alert) (err error) {
	message := alertMessage{"@type": calendarAlert, "accountId": jmapd.AccountID(d.user.Account), "calendarEventId": alert.EventID,
		"uid": alert.UID, "recurrenceId": nil, "alertId": alert.AlertID}
	if alert.RecurrenceID != "" {
		message["recurrenceId"] = alert.RecurrenceID
	}
	if d.Keys != nil { // the push service must not learn what the event is about
		message["quorumail:title"], message["quorumail:utcStart"] = alert.Title, jmap.UTCDate(alert.Start)
	}
	for attempt := range alertAttempts {
		if err = p.checkActive(d); err == nil {
			err = p.send(ctx, d.subscription, message)
		}
		if err == nil || errors.Is(err, errGone) {
			break
		}
		p.cfg.Logger.Debug("failed to send reminder", "account", d.user.Address, "err", err)
		if !task.Sleep(ctx, max(p.cfg.Pause<<attempt, pauseAskedBy(err))) {
			break
		}
	}
	return err
}
