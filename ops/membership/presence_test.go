package membership

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
)

func TestPresenceSpeaksOnceAndRemindsSeldom(t *testing.T) {
	var log strings.Builder
	p := NewPresence(PresenceConfig{Name: "n1", DataDir: "/data", NameOf: func(cluster.ServerID) string { return "n2" }, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	now, down := time.Now(), cluster.Contact{Trouble: "refused"}
	for _, c := range []struct {
		with           cluster.Contact
		seconds, lines int
		says           string
	}{
		{with: down, seconds: 3},
		{seconds: 3},
		{with: down, seconds: 60, lines: 1, says: "is unreachable"},
		{with: down, seconds: 7200, lines: 2, says: "away=2h"},
		{seconds: 60, lines: 1, says: "reachable again"},
		{with: cluster.Contact{Trouble: "removed", ShutOut: true}, seconds: 60, lines: 1, says: "empty /data"},
		{with: down, seconds: 3600, lines: 1, says: "was removed"},
	} {
		log.Reset()
		for range c.seconds {
			now = now.Add(time.Second)
			p.see(map[cluster.ServerID]cluster.Contact{"b": c.with}, now)
		}
		if strings.Count(log.String(), "\n") != c.lines || !strings.Contains(log.String(), c.says) {
			t.Errorf("%+v:\n%s", c, &log)
		}
	}
}
