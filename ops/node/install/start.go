package install

import (
	"context"
	"os"
)

// StartUnit enables and starts the packaged unit, without waiting for the node. It reports false if
// the unit does not run the node with that configuration, or if this process is not root.
func StartUnit(ctx context.Context, configFile string) (started bool, err error) {
	if os.Geteuid() != 0 || systemdUsable(ctx, configFile) != nil {
		return false, nil
	}
	_, err = systemctl(ctx, "enable", "--now", "--no-block")
	return err == nil, err
}
