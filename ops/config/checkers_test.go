package config

import (
	"strings"
	"testing"
	"time"
)

func TestSettingsOfCheckers(t *testing.T) {
	for _, tt := range []struct {
		setting  Setting
		in, want string // "!": a part of the error
	}{
		{ChecksClamd.Setting, "127.0.0.1 Second=/run/b 127.0.0.2:1,127.0.0.1", "127.0.0.1:3310, 127.0.0.2:1, second=/run/b"},
		{ChecksMilters.Setting, "127.0.0.1:8891", "!needs a name"},
		{ChecksMilters.Setting, "a=", "!and an address"},
		{ChecksTime.Setting, "1m clamd=2m", "1m, clamd=2m"},
		{ChecksTime.Setting, "clamd=2m", "!give the default first"},
		{ChecksTime.Setting, "1m, clamd=2h", "!out of range"},
		{ChecksAbsence.Setting, "hold, a=hold, a=put-off", "!at most one override per scanner"},
		{ChecksAbsence.Setting, "drop", "!not one of defer, fail-open, hold"},
	} {
		got, err := tt.setting.Normalize(tt.in)
		if part, bad := strings.CutPrefix(tt.want, "!"); bad != (err != nil) || bad && !strings.Contains(err.Error(), part) || !bad && got != tt.want {
			t.Errorf("%s %q: %q, %v; want %q", tt.setting.Name, tt.in, got, err, tt.want)
		}
	}
	times := ChecksTime.From(func(string) (string, bool) { return "1s, milter=2s, dkim=3s", true })
	if times.Of("clamd", "clamd") != time.Second || times.Of("other", "milter") != 2*time.Second || times.Of("dkim", "milter") != 3*time.Second {
		t.Errorf("got %v", times)
	}
}
