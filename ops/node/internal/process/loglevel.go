package process

import (
	"context"
	"log/slog"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// RegisterLogLevel adds the admin method that shows the log level, or changes it until the next start.
func RegisterLogLevel(s *admin.Server, level *slog.LevelVar, log *slog.Logger) {
	s.Describe(admin.Method{Name: "log-level", Summary: "Show or change the node's log level", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "level", ReadsWithout: "level"})
	admin.Handle(s, "log-level", func(_ context.Context, r admin.LogLevel) (admin.LogLevel, error) {
		if r.Level != "" {
			if err := level.UnmarshalText([]byte(r.Level)); err != nil {
				return r, store.Errorf(store.ErrInvalid, "%q is not a log level: choose debug, info, warn or error", r.Level)
			}
			log.Info("changed the log level", "pkg", "node", "level", level.Level())
		}
		return admin.LogLevel{Level: levelName(level.Level())}, nil
	})
}

// levelName returns a level's name in the configuration file.
func levelName(l slog.Level) string {
	switch {
	case l < slog.LevelInfo:
		return "debug"
	case l < slog.LevelWarn:
		return "info"
	case l < slog.LevelError:
		return "warn"
	}
	return "error"
}
