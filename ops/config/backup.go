package config

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The settings of backups to the place that "quorumail backup target" names.
var (
	BackupSchedule = newSetting("backup.schedule", "schedule", Schedule{text: "02:00", times: []weekTime{{anyDay, 2, 0}}}, noRange,
		"When to run backups, in site.time_zone: \"02:00\", \"12:30, 22:00\", \"sat 03:00\", \"every 6h\" or \"off\". Set the destination first with \"quorumail backup target\".",
		ParseSchedule, func(Schedule) error { return nil }, Schedule.String)
	BackupKeep        = intSetting("backup.keep", 14, 1, 500, "Number of most recent backups to keep.")
	BackupKeepWeekly  = intSetting("backup.keep_weekly", 0, 0, 200, "Number of weeks for which the last backup of the week is also kept.")
	BackupKeepMonthly = intSetting("backup.keep_monthly", 0, 0, 200, "Number of months for which the last backup of the month is also kept.")
	BackupRate        = sizeSetting("backup.rate", 0, 0, 8<<30, "Maximum amount of data per second that a node reads for backups. 0 means no limit.")
	BackupAdaptive    = boolSetting("backup.adaptive", true, "Slow backups down, below backup.rate, when clients would otherwise wait. It has no effect on an off-site replica.")
	BackupVerifyAll   = durationSetting("backup.verify_all", 7*day, 0, 30*day,
		"How often a new backup is verified in full. In between, only newly added data is verified. 0 verifies every backup in full.")
)

func backupSettings() []Setting {
	return []Setting{BackupSchedule.Setting, BackupKeep.Setting, BackupKeepWeekly.Setting, BackupKeepMonthly.Setting, BackupRate.Setting,
		BackupAdaptive.Setting, BackupVerifyAll.Setting}
}

// Schedule is times of the day or the week, or an interval.
type Schedule struct {
	text  string
	every time.Duration
	times []weekTime
}

type weekTime struct {
	day          time.Weekday
	hour, minute int
}

const anyDay time.Weekday = -1

// ParseSchedule reads the forms that backup.schedule names.
func ParseSchedule(text string) (Schedule, error) {
	s := Schedule{text: strings.Join(strings.Fields(strings.ToLower(text)), " ")}
	if s.text == "off" {
		return s, nil
	}
	if interval, ok := strings.CutPrefix(s.text, "every "); ok {
		var err error
		if s.every, err = ParseDuration(interval); err != nil || s.every < time.Minute {
			return s, i18n.Errorf(nil, "config.bad-interval", "%q is not a valid interval: give one minute or more, such as 6h", interval)
		}
		return s, nil
	}
	for part := range strings.SplitSeq(s.text, ",") {
		at, ok := parseWeekTime(strings.TrimSpace(part))
		if !ok {
			return s, i18n.Errorf(nil, "config.bad-schedule", "%q is not a valid schedule: use a form such as 02:00, sat 03:00, every 6h or off", text)
		}
		s.times = append(s.times, at)
	}
	return s, nil
}

func parseWeekTime(text string) (weekTime, bool) {
	on := anyDay
	name, clock, _ := strings.Cut(text, " ")
	for d := time.Sunday; d <= time.Saturday; d++ {
		if len(name) >= 3 && strings.HasPrefix(strings.ToLower(d.String()), name) {
			on, text = d, clock
		}
	}
	at, err := time.Parse("15:04", strings.TrimPrefix(text, "daily "))
	return weekTime{on, at.Hour(), at.Minute()}, err == nil
}

// String is the form that ParseSchedule reads.
func (s Schedule) String() string { return s.text }

// Next is the first moment after t, in t's zone; the zero time if there is none.
func (s Schedule) Next(t time.Time) (next time.Time) {
	if s.every > 0 {
		return t.Add(s.every)
	}
	for _, w := range s.times {
		for days := range 8 {
			at := time.Date(t.Year(), t.Month(), t.Day()+days, w.hour, w.minute, 0, 0, t.Location())
			if at.After(t) && (w.day == anyDay || w.day == at.Weekday()) && (next.IsZero() || at.Before(next)) {
				next = at
			}
		}
	}
	return next
}
