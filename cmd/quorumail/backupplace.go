package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/seal"
)

// withPlace adds the flags that open a place of backups.
func withPlace(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("access-key", "", "S3 access key ID; the secret key is prompted for or read from standard input")
	cmd.Flags().String("age-key", "", "file with the age secret key for encrypted backups")
	return withJSON(cmd)
}

func placeOf(cmd *cobra.Command, location string) (p admin.BackupPlace, err error) {
	if file, _ := cmd.Flags().GetString("age-key"); file != "" {
		if p.AgeKey, err = repository.ReadKeyFile(file); err != nil {
			return p, fmt.Errorf("read --age-key: %w", err)
		}
	}
	if !objects.IsURL(location) {
		p.Location, err = filepath.Abs(location)
		return p, err
	}
	p.Location = location
	if p.AccessKey, _ = cmd.Flags().GetString("access-key"); p.AccessKey == "" {
		return p, nil
	}
	p.SecretKey, err = readSecret(cmd, "S3 secret key")
	p.SecretKey = strings.TrimSpace(p.SecretKey)
	return p, err
}

// openRepository reads backups without a node.
func openRepository(cmd *cobra.Command, location, scratch string) (*repository.Repository, error) {
	p, err := placeOf(cmd, location)
	if err != nil {
		return nil, err
	}
	return repository.Open(cmd.Context(), repository.Config{BackupPlace: p, Scratch: scratch})
}

func findSnapshot(cmd *cobra.Command, location, scratch string, asOf time.Time) (*repository.Snapshot, error) {
	repo, err := openRepository(cmd, location, scratch)
	if err != nil {
		return nil, err
	}
	return repo.Find(cmd.Context(), asOf)
}

const asOfForms = "a backup ID, a date (2026-03-01, inclusive), a local time (\"2026-03-01 14:30\") or an age (3d)"

func withAsOf(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("as-of", "", "use the newest backup up to this time: "+asOfForms)
	return cmd
}

// asOfFlag is the last moment of what was typed, so that a time copied from the list finds its backup.
func asOfFlag(cmd *cobra.Command) (time.Time, error) {
	text, _ := cmd.Flags().GetString("as-of")
	if text = strings.TrimSpace(text); text == "" {
		return time.Time{}, nil
	}
	if t, err := repository.TimeOf(strings.ToUpper(text)); err == nil {
		return t, nil
	}
	p, err := pastPeriod("as-of", text, asOfForms)
	return p.End.Add(-1), err
}

func backupTargetCommand() *cobra.Command {
	c := &cobra.Command{Use: "target LOCATION", Short: "Set the target of scheduled backups: a directory, an S3 URL or \"none\"", Args: cobra.ExactArgs(1),
		Example: "  quorumail backup target /backup/nightly\n  quorumail backup target https://s3.example.net/backups/mail --access-key KEY --encrypt --age-key /safe/backup.key",
		RunE:    setBackupTarget}
	c.Flags().Bool("encrypt", false, "generate the --age-key file if it does not exist")
	c.Flags().Bool("unencrypted", false, "stop encrypting, although the current target is encrypted")
	c.Flags().Bool("adopt", false, "take over the backups of a former cluster; they are then pruned like this cluster's")
	return withPlace(c)
}

func setBackupTarget(cmd *cobra.Command, args []string) (err error) {
	var r admin.BackupTargetRequest
	r.Adopt, _ = cmd.Flags().GetBool("adopt")
	r.Unencrypted, _ = cmd.Flags().GetBool("unencrypted")
	keyFile, _ := cmd.Flags().GetString("age-key")
	if encrypt, _ := cmd.Flags().GetBool("encrypt"); encrypt {
		if keyFile == "" {
			return usageError{errors.New("--encrypt needs --age-key FILE, to which the key is written")}
		}
		if err := repository.MakeKeyFile(keyFile); err != nil {
			return fmt.Errorf("write --age-key: %w", err)
		}
	}
	if args[0] != "none" && args[0] != "off" {
		if r.BackupPlace, err = placeOf(cmd, args[0]); err != nil {
			return err
		}
	}
	if r.Adopt {
		if err := giveAdoptedTarget(cmd, r.Location); err != nil {
			return err
		}
	}
	all, err := call[admin.Backups](cmd, "backup.target", r)
	if err != nil {
		return err
	}
	if all.Encrypted {
		say(cmd, "Store %s separately from the nodes and the backups. If the cluster is lost, the backups cannot be read without it.", keyFile)
	} else if all.Location != "" {
		say(cmd, "These backups are not encrypted: anyone who can read them can read all mail.")
	}
	if all.Location != "" {
		say(cmd, "Keep a copy of %s from the data directory elsewhere: backups do not include it.\n", seal.File)
	}
	warnIfHidden(cmd, all.Location)
	return showBackups(cmd, all)
}
