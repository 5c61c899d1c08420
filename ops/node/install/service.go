package install

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/ops/config"
)

// Who runs the node.
const (
	Auto       = "auto"       // systemd if it can
	Systemd    = "systemd"    // the package's unit
	Background = "background" // a detached process, which nobody starts again
	Running    = "running"    // whoever did so before
)

// Process says how the node runs.
type Process struct {
	Service string `json:"service"`
	PID     int    `json:"pid,omitempty"`
	Log     string `json:"log,omitempty"` // a file
}

// service runs "quorumail serve".
type service interface {
	start(context.Context) (Process, error)
	// ended is nil as long as the node runs, and has its last words afterwards.
	ended(context.Context) error
}

func chooseService(ctx context.Context, how, configFile string, cfg *config.Config) (service, error) {
	if how != Background {
		err := systemdUsable(ctx, configFile)
		if err == nil {
			return newUnit(cfg)
		}
		if how == Systemd {
			return nil, fmt.Errorf("systemd cannot run the node: %w", err)
		}
	}
	return newDetached(configFile, cfg)
}

type runningService struct{ dataDir string }

func (runningService) start(context.Context) (Process, error) { return Process{Service: Running}, nil }

func (s runningService) ended(context.Context) error {
	if locked(s.dataDir) {
		return nil
	}
	return errors.New("the node has stopped: run this command again to start it")
}

func stoppedWith(lastWords []byte) error {
	return fmt.Errorf("the node has stopped. Its log ends with:\n\n%s\nFix the error and run this command again to continue", lastWords)
}
