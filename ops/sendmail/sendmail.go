package sendmail

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

// Exit statuses of sysexits.h.
const (
	exUsage    = 64
	exDataErr  = 65
	exTempFail = 75
	exNoPerm   = 77
	exConfig   = 78
)

type exitError struct {
	status int
	error
}

// ExitStatus returns the exit status for an error of Run, and 0 for any other error.
func ExitStatus(err error) int {
	e, _ := errors.AsType[exitError](err)
	return e.status
}

// Command is one invocation. All fields are required.
type Command struct {
	Args           []string // without the program name
	ConfigFile     string   // unless Args names another
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Help           func() error
}

// Run runs the command.
func (c Command) Run(ctx context.Context) error {
	switch err := c.run(ctx); {
	case err == nil || ExitStatus(err) != 0:
		return err
	case errors.Is(err, maildrop.ErrInvalid), errors.Is(err, maildrop.ErrTooLarge):
		return exitError{exDataErr, err}
	case errors.Is(err, fs.ErrPermission):
		return exitError{exNoPerm, fmt.Errorf("%w: to allow all users, set spool_dir in the node's configuration", err)}
	default:
		return exitError{exTempFail, err}
	}
}

func (c Command) run(ctx context.Context) error {
	o, err := parseOptions(c.Args)
	if err != nil {
		return exitError{exUsage, fmt.Errorf("%w (see quorumail sendmail --help)", err)}
	}
	switch o.mode {
	case modeHelp:
		return c.Help()
	case modeNothing:
		return nil
	case modeAliases: // other packages run this from their scripts, so it must succeed
		fmt.Fprintln(c.Stderr, `Quorumail does not read /etc/aliases. Use "quorumail alias" instead.`)
		return nil
	}
	n, err := findNode(cmp.Or(o.configFile, c.ConfigFile))
	if err != nil {
		return exitError{exConfig, err}
	}
	if o.mode == modeQueue {
		return c.printQueue(ctx, n)
	}
	if err := n.prepareSpool(); err != nil {
		return err
	}
	if o.mode == modeSMTP {
		return serveSMTP(c.Stdin, c.Stdout, n.spools[0], o.envelope)
	}
	return c.send(n.spools[0], o)
}

// node is the local node, which need not be running.
type node struct {
	configFile string
	config     *config.Config // nil: the caller cannot load it
	spools     []maildrop.Spool
}

func findNode(path string) (node, error) {
	c, err := config.Load(path)
	system := maildrop.Spool{Dir: maildrop.SystemDir, Shared: true}
	switch {
	case err == nil:
		return node{path, c, maildrop.Of(c, path)}, nil
	case errors.Is(err, fs.ErrNotExist):
		return node{}, fmt.Errorf(`%s not found: set up a node with "quorumail init" or "quorumail join", or use --config`, path)
	case path == config.DefaultPath && system.Exists(): // a private or half-edited file must not lose cron's mail
		return node{path, nil, []maildrop.Spool{system}}, nil
	}
	return node{}, err
}

// prepareSpool creates the spool in the data directory on first use.
func (n node) prepareSpool() error {
	s := n.spools[0]
	if s.Exists() {
		return nil
	}
	if s.Shared {
		return exitError{exConfig, fmt.Errorf("%s is missing or inaccessible: the node creates it when it starts", s.Path(""))}
	}
	return runas.OwnerOf(s.Dir).Do(func() error {
		files, err := os.ReadDir(filepath.Dir(s.Dir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if len(files) == 0 { // init, join and restore need it empty
			return exitError{exConfig, fmt.Errorf("the node in %s has not been set up yet", filepath.Dir(s.Dir))}
		}
		return s.Create()
	})
}

func (c Command) send(s maildrop.Spool, o options) error {
	header, body, err := maildrop.ReadHeader(newInput(bufio.NewReader(c.Stdin), o.ignoreDots))
	if err != nil {
		return err
	}
	var lists []maildrop.Field
	for _, arg := range o.recipients {
		lists = append(lists, argumentList(arg))
	}
	if o.extract {
		lists = append(lists, recipientFields(header)...)
	}
	if o.envelope.To, err = addressesIn(lists...); err != nil {
		return exitError{exDataErr, err}
	}
	if len(o.envelope.To) == 0 {
		return exitError{exDataErr, errors.New("no recipient addresses found in the message header or the arguments")}
	}
	return s.Add(o.envelope, header.Join(body))
}
