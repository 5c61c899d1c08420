package supervisor

import (
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

func TestWhenTheStartIsOver(t *testing.T) {
	for name, tt := range map[string]struct {
		step func(second int) Startup
		want time.Duration
	}{
		"no quorum":        {func(int) Startup { return WaitingForOthers }, othersTimeout},
		"endless catch-up": {func(int) Startup { return Starting }, startTimeout},
		"election, then catch-up": {func(s int) Startup {
			return []Startup{WaitingForOthers, Starting, Starting, WaitingForOthers, Starting, Started}[s/8]
		}, 40 * time.Second},
	} {
		var clock startClock
		began, s := time.Now(), 0
		for !clock.done(tt.step(s), began.Add(time.Duration(s)*time.Second)) {
			s++
		}
		if got := time.Duration(s) * time.Second; got != tt.want {
			t.Errorf("%s: ready after %v, want %v", name, got, tt.want)
		}
	}
}

func TestReadyWaitsForThePorts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	systemd, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "40000")
	t.Setenv("WATCHDOG_PID", "")
	var step atomic.Int32
	n := Start(t.Context(), slog.New(slog.DiscardHandler))
	defer func() { systemd.Close(); n.Close() }()
	n.Watch(func() string { return "catching up" }, func() Startup { return Startup(step.Load()) })
	for buf, lines := make([]byte, 256), 0; ; {
		size, _, err := systemd.ReadFrom(buf)
		switch got := string(buf[:size]); {
		case err != nil, got == "READY=1" && lines < 5:
			t.Fatalf("%q before the ports are open: %v", got, err)
		case got == "READY=1":
			return
		case got == "WATCHDOG=1\nSTATUS=catching up":
			if lines++; lines == 5 {
				step.Store(int32(Started))
			}
		}
	}
}
