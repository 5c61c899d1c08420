package scripts

import (
	"slices"
	"time"
)

// Faults returns every reason why SetVacation would reject v: ErrDates, ErrSubject and ErrBody.
func (v Vacation) Faults() []error {
	dates := Vacation{From: v.From.UTC().Truncate(time.Second), Until: v.Until.UTC().Truncate(time.Second)}
	faults := []error{dates.check(), Vacation{Subject: v.Subject}.check(), Vacation{Text: v.Text, HTML: v.HTML}.check()}
	return slices.DeleteFunc(faults, func(err error) bool { return err == nil })
}
