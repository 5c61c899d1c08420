package install

import (
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

// Attach returns the installation of a node that is started by other means, such as a container's
// entry point, so that FoundSite can create its first domain. The caller must close it.
func Attach(cfg *config.Config, domain string) *Installation {
	return &Installation{Config: cfg, o: Options{Domain: domain}, running: true, service: runningService{cfg.DataDir},
		admin: admin.NewClient(cfg.Listeners.Admin, cfg.DataDir)}
}

// Complete adds the defaults that "init --yes" would choose for the keys that v lacks: the host name,
// the node name, the data directory and the advertised address.
func Complete(v config.Values, dataDir string) error {
	return new(Options).complete(v, nil, dataDir)
}
