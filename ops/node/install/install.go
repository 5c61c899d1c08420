package install

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/preflight"
	"github.com/quorumail/quorumail/store"
)

// Options are what the command line says.
type Options struct {
	node.Options
	Values      config.Values // keys of the configuration
	Address     string        // the only one to listen at; "": all
	Advertise   string        // the host at which other nodes reach this one; "": Address, or one of this machine
	Domain      string        // of the site, if it is known: it completes a hostname
	Start       string        // Auto, Systemd or Background
	Offline     bool          // neither the DNS nor port 25 is tried
	ProbeDomain string        // with whose mail server port 25 is tried
	// Ask lets a person change what a new configuration would get. Nil: there is nobody.
	Ask func(question, proposal string) (string, error)
}

// Installation is one run of "init" or "join".
type Installation struct {
	Config *config.Config

	role      store.Role
	restoring bool // the node comes from a backup

	o       Options
	text    string // of a configuration that is not written yet
	existed bool   // the data folder held a node before
	running bool   // the node ran before
	service service
	admin   *admin.Client
	seed    func() error // see SeedWith
}

// Plan settles the configuration, and who will run the node.
func Plan(ctx context.Context, o Options) (in *Installation, err error) {
	in = &Installation{o: o}
	if err := in.configure(); err != nil {
		return nil, err
	}
	if err := in.planService(ctx); err != nil {
		return nil, err
	}
	return in, nil
}

func (in *Installation) planService(ctx context.Context) (err error) {
	if in.Config.Listeners.Admin == "" {
		return errors.New("the node would have no admin listener: set listeners.admin")
	}
	if err := node.CheckRole(in.Config, in.o.Options); err != nil {
		return err
	}
	in.role = node.RoleOf(in.Config, in.o.Options)
	in.existed = node.Exists(in.Config.DataDir)
	in.admin = admin.NewClient(in.Config.Listeners.Admin, in.Config.DataDir)
	// A socket needs no token, so before a restore another node could answer there.
	if in.running = (in.existed || !in.restoring) && in.runs(ctx); in.running {
		in.service = runningService{in.Config.DataDir}
		return nil
	}
	in.service, err = chooseService(ctx, in.o.Start, in.o.ConfigFile, in.Config)
	return err
}

// runs also knows a node of an older program, which does not lock its folder.
func (in *Installation) runs(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return in.admin.Call(ctx, "status", admin.Empty{}, nil) == nil || locked(in.Config.DataDir)
}

func locked(dataDir string) bool {
	release, err := identity.Lock(dataDir)
	if err == nil {
		release()
	}
	return errors.Is(err, identity.ErrInUse)
}

// Close leaves the node running.
func (in *Installation) Close() {
	if in.admin != nil {
		in.admin.Close()
	}
}

// Look checks the machine. The error says that it must not go on.
func (in *Installation) Look(ctx context.Context) ([]preflight.Check, error) {
	checks := preflight.Certificate(in.Config)
	if !in.Config.FrontEnd() {
		checks = append(preflight.DiskFor(in.Config, in.role), checks...)
	}
	if !in.running {
		checks = append(checks, preflight.Ports(in.Config.ForRole(in.role))...)
	}
	if !in.running && !in.o.Init && !in.existed && !in.restoring {
		checks = append(checks, preflight.Peers(node.LookAtCluster(ctx, in.Config, in.o.Join))...)
	}
	switch {
	case in.role != store.RoleStore: // it neither receives nor sends mail
	case in.o.Offline:
		checks = append(checks, preflight.NotProbed("--offline")...)
	default:
		checks = append(checks, preflight.Network(ctx, in.Config, in.o.ProbeDomain)...)
	}
	if i := slices.IndexFunc(checks, func(c preflight.Check) bool { return c.Verdict == preflight.Failed }); i >= 0 {
		return checks, fmt.Errorf("nothing was changed: fix the failed check (%s) and run this command again", checks[i].Name)
	}
	return checks, ctx.Err()
}

// Start makes the node and starts it, as far as that is not done.
func (in *Installation) Start(ctx context.Context) (Process, error) {
	if err := in.prepareFolder(); err != nil {
		return Process{}, err
	}
	if err := node.Enrol(ctx, in.Config, in.o.Options); err != nil && !(in.running && errors.Is(err, identity.ErrInUse)) {
		return Process{}, err
	}
	if in.seed != nil {
		if err := in.seed(); err != nil {
			return Process{}, err
		}
	}
	if err := in.writeConfig(); err != nil {
		return Process{}, err
	}
	return in.service.start(ctx)
}
