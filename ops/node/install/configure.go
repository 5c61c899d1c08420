package install

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/durable"
)

// mark begins a configuration that was written here. That happens after the node was made: so beside an empty data folder it shows a lost disk.
const mark = "# Written when this machine became a node. Edit it as you like, then restart the node."

// configure takes the configuration that is there, or composes one.
func (in *Installation) configure() (err error) {
	o := &in.o
	var peers []string
	if !o.Init {
		if peers, o.Domain, err = node.InvitedTo(o.Join); err != nil {
			return err
		}
	}
	return in.compose(peers)
}

// compose is configure for a machine that should be reachable from peers.
func (in *Installation) compose(peers []string) (err error) {
	o := &in.o
	if o.ConfigFile, err = filepath.Abs(o.ConfigFile); err != nil {
		return err
	}
	v, err := o.given()
	if err != nil {
		return err
	}
	if in.Config, err = v.Match(o.ConfigFile); err == nil {
		return in.refuseSecondCluster()
	} else if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := o.complete(v, peers, in.defaultDataDir()); err != nil {
		return err
	}
	in.text, in.Config, err = v.Compose(o.ConfigFile)
	return err
}

// given are the keys that the command line sets.
func (o *Options) given() (v config.Values, err error) {
	v = config.Values{}
	if o.Address != "" {
		v = config.ListeningAt(o.Address)
	}
	if node.InvitesFrontEnd(o.Join) {
		v["role"] = config.RoleFrontEnd
	}
	maps.Copy(v, o.Values)
	if host := cmp.Or(o.Advertise, o.Address); host != "" && v["cluster.advertise"] == "" {
		v["cluster.advertise"] = withClusterPort(host, v)
	}
	for _, key := range []string{"data_dir", "body_dir", "tls.cert", "tls.key"} {
		if v[key] != "" && err == nil {
			v[key], err = filepath.Abs(v[key])
		}
	}
	return v, err
}

func withClusterPort(host string, v config.Values) string {
	if _, _, err := net.SplitHostPort(host); err == nil {
		return host
	}
	_, port, _ := net.SplitHostPort(v["cluster.listen"])
	return net.JoinHostPort(host, cmp.Or(port, "7400"))
}

// notAgain goes before the first question of "init": with its only disk a machine loses the configuration, too, and nothing shows what it was.
const notAgain = `This creates a new, empty cluster. Was this machine part of a cluster? If so, press Ctrl-C, or it will reject that cluster's mail.
  If other nodes are running: run "quorumail node replace NAME" on one of them, and "quorumail join TOKEN" here.
  If no node is left: run "quorumail restore BACKUP".

`

// complete proposes what the command line left open. Nodes seek each other by address, so that they need no DNS.
func (o *Options) complete(v config.Values, peers []string, dataDir string) (err error) {
	var preface string
	if o.Init {
		preface = notAgain
	}
	settle := func(key, question, proposal string) {
		if v[key] != "" || err != nil {
			return
		}
		if v[key] = proposal; o.Ask != nil {
			v[key], err = o.Ask(preface+question, proposal)
			preface = ""
		}
	}
	settle("hostname", "This machine's hostname (FQDN)", ownHostname(o.Domain))
	label, _, _ := strings.Cut(v["hostname"], ".")
	settle("name", "Node name", label)
	if v["role"] == config.RoleFrontEnd {
		settle("data_dir", "Data directory (for keys)", dataDir)
	} else {
		settle("data_dir", "Data directory (for mail)", dataDir)
		settle("cluster.advertise", "Address at which other nodes reach this node", ownAddress(v["cluster.listen"], peers).String())
		v["cluster.advertise"] = withClusterPort(v["cluster.advertise"], v)
	}
	if err != nil {
		return err
	}
	v["data_dir"], err = filepath.Abs(v["data_dir"])
	if o.Address != "" && v["listeners.admin"] == "" { // several nodes of one machine cannot share the usual port
		v["listeners.admin"] = "unix:" + filepath.Join(v["data_dir"], "admin.sock")
	}
	return err
}

// refuseSecondCluster keeps a machine that lost its disk from founding a site that knows no account and refuses their mail.
func (in *Installation) refuseSecondCluster() error {
	dir := in.Config.DataDir
	if _, err := os.Stat(filepath.Join(dir, identity.File)); !in.o.Init || !os.IsNotExist(err) || identity.Joining(dir) {
		return nil
	}
	raw, err := os.ReadFile(in.o.ConfigFile)
	if err != nil || !bytes.Contains(raw, []byte(mark)) {
		return err
	}
	return fmt.Errorf(`this machine was a node, but %s contains no node now.
  If its disk is not mounted, mount it.
  If other nodes are running: run "quorumail node replace %s" on one of them, and "quorumail join TOKEN" here.
  If no node is left: run "quorumail restore BACKUP".
  To create a new, empty cluster: remove %s and run this command again`, dir, in.Config.Name, in.o.ConfigFile)
}

// prepareFolder makes sure that the configuration can be written, before an invite is used up.
func (in *Installation) prepareFolder() error {
	if in.text == "" {
		return nil
	}
	dir := filepath.Dir(in.o.ConfigFile)
	if err := cmp.Or(runas.OwnerOf(dir).Do(func() error { return durable.MkdirAll(dir, 0o755) }), unix.Access(dir, unix.W_OK)); err != nil {
		return fmt.Errorf("write %s: %w: run this command with sudo, or choose another file with --config", in.o.ConfigFile, err)
	}
	return nil
}

func (in *Installation) writeConfig() error {
	if in.text == "" {
		return nil
	}
	return runas.OwnerOf(filepath.Dir(in.o.ConfigFile)).Do(func() error {
		return durable.WriteFile(in.o.ConfigFile, []byte(mark+"\n\n"+in.text), 0o644) // it holds no secret
	})
}
