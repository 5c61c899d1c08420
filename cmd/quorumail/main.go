package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	stdout, flushOut := protectTerminal(os.Stdout)
	stderr, flushErr := protectTerminal(os.Stderr)
	root := rootCommand()
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := root.ExecuteContext(ctx)
	flushOut()
	flushErr()
	if err != nil {
		fmt.Fprintln(stderr, "quorumail:", err)
		stop()
		os.Exit(exitCode(err))
	}
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:           "quorumail",
		Short:         "A mail server of several nodes, any of which may die at any moment",
		SilenceUsage:  true,
		SilenceErrors: true,
		Version:       versionText(),
	}
	root.PersistentFlags().StringP("config", "c", config.DefaultPath, "this node's configuration file")
	root.AddCommand(undeleteCommand())
	root.AddCommand(serveCommand(), devCommand(), configCommand(), statusCommand(), doctorCommand(), alertCommand(), inviteCommand(), nodeCommand(), clusterCommand(), adminCommand(),
		accountCommand(), domainCommand(), aliasCommand("alias"), aliasCommand("group"), shareCommand(), setCommand(), queueCommand(), quarantineCommand(), traceCommand(), policyCommand(), spamCommand(), routeCommand(), dkimCommand(), dnsCommand(), checkCommand(), benchCommand(),
		backupCommand(), restoreCommand(), recoverCommand(), importCommand(), exportCommand(), reportsCommand(), sieveCommand(), vacationCommand(), forwardCommand())
	root.AddCommand(initCommand(), joinCommand(), manualCommand())
	root.AddCommand(roleCommand(), whoamiCommand(), tokenCommand(), auditCommand(), openAPICommand())
	root.AddCommand(directoryCommand())
	root.AddCommand(certificateCommand())
	root.AddCommand(drainCommand(), undrainCommand(), upgradeCommand())
	remoteFlags(root)
	checkUsage(root)
	return root
}

func loadConfig(cmd *cobra.Command) (*config.Config, error) {
	if remoteURL(cmd) != "" {
		return nil, usageError{fmt.Errorf("%s works on this machine's files, not on the node of --admin-url or $QUORUMAIL_ADMIN_URL: name them with --config alone", cmd.CommandPath())}
	}
	path, err := cmd.Flags().GetString("config")
	if err != nil {
		return nil, err
	}
	c, err := config.Load(path)
	return c, explainMissing(path, err)
}

// explainMissing says what to do when there is no configuration.
func explainMissing(path string, err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("there is no configuration at %s: name one with --config, or begin with \"quorumail init ADDRESS\" or \"quorumail join TOKEN\"; by hand: quorumail config show --defaults > node.toml", path)
	}
	return err
}

// client makes a client of the node that --admin-url or --config names.
func client(cmd *cobra.Command) (*admin.Client, error) {
	if url := remoteURL(cmd); url != "" {
		return remoteClient(cmd, url)
	}
	c, err := loadConfig(cmd)
	if err != nil {
		return nil, err
	}
	address := cmp.Or(c.Listeners.Admin, c.Listeners.AdminSocket)
	if address == "" {
		return nil, errors.New("the node has no admin listener: set listeners.admin in its configuration")
	}
	return admin.NewClient(address, c.DataDir), nil
}

// call asks the node of --config one thing.
func call[Res any](cmd *cobra.Command, method string, req any) (Res, error) {
	var res Res
	c, err := client(cmd)
	if err != nil {
		return res, err
	}
	return res, c.Call(cmd.Context(), method, req, &res)
}
