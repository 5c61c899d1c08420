package jobs

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacerFollowsTheSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, tc := range []struct {
			settings map[string]string
			adapts   bool
			takes    time.Duration
		}{
			{adapts: true},
			{settings: map[string]string{"backup.adaptive": "no"}},
			{settings: map[string]string{"backup.rate": "16MiB"}, adapts: true, takes: 4 * time.Second},
			{settings: map[string]string{"backup.rate": "16MiB", "backup.adaptive": "no"}, takes: 4 * time.Second},
		} {
			lookup := func(name string) (string, bool) { value, ok := tc.settings[name]; return value, ok }
			began, adapted := time.Now(), false
			err := NewPacer(lookup, func(context.Context, int) error { adapted = true; return nil }).Wait(t.Context(), 64<<20)
			if took := time.Since(began).Round(time.Second); err != nil || adapted != tc.adapts || took != tc.takes {
				t.Errorf("with %v: adapted is %v, and it took %v (%v)", tc.settings, adapted, took, err)
			}
		}
	})
}
