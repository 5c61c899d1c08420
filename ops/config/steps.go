package config

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// maxSteps bounds a list of steps: who wants more means a longer last one.
const maxSteps = 20

// stepsSetting is the lengths of time between repetitions, with commas between them: "1m, 5m, 1h".
func stepsSetting(name string, value []time.Duration, least, most time.Duration, doc string) SettingOf[[]time.Duration] {
	span, within := within(least, most, formatDuration)
	check := func(steps []time.Duration) error {
		if err := atMost[time.Duration](maxSteps)(steps); err != nil {
			return err
		}
		for _, d := range steps {
			if err := within(d); err != nil {
				return err
			}
		}
		return nil
	}
	return newSetting(name, "steps", value, i18n.New("config.each-range", "each %s", span), doc, parseSteps, check, formatSteps)
}

func parseSteps(s string) ([]time.Duration, error) {
	if s == "" {
		return nil, i18n.Errorf(nil, "config.no-intervals", "give at least one interval, such as %q", "5m, 30m, 1h")
	}
	var steps []time.Duration
	for part := range strings.SplitSeq(s, ",") {
		d, err := ParseDuration(strings.TrimSpace(part))
		if err != nil {
			return nil, err
		}
		steps = append(steps, d)
	}
	return steps, nil
}

func formatSteps(steps []time.Duration) string {
	var parts []string
	for _, d := range steps {
		parts = append(parts, formatDuration(d))
	}
	return strings.Join(parts, ", ")
}
