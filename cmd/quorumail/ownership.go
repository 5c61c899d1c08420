package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/node/identity"
)

// asNodeUser calls f as the owner of a stopped node's data directory. Under sudo, it first returns
// the files that root has left there to that user.
func asNodeUser(dataDir string, f func() error) error {
	if err := runas.Check(dataDir); err != nil {
		return err
	}
	owner := runas.OwnerOf(dataDir)
	if identity.Exists(dataDir) {
		if err := giveNode(owner, dataDir); err != nil {
			return err
		}
	}
	return owner.Do(f)
}

// giveNode makes owner the owner of a node's files, including bodies outside the data directory.
func giveNode(owner runas.User, dataDir string) error {
	if err := owner.Give(dataDir); err != nil || !identity.BodiesLinked(dataDir) || !identity.HasOwnBodies(dataDir) {
		return err
	}
	return owner.Give(identity.Bodies(dataDir)) // by the link, which Give follows only where that is safe
}

// takeBackupAsOwner is takeBackup as the node's user, who can then update, verify and restore the
// backup. A backup that root already owns stays root's, unless the stopped node must be opened.
// Where that user cannot own or reach dir, root takes the backup and then repairs the data directory.
func takeBackupAsOwner(cmd *cobra.Command, dir string) (r backup.Report, err error) {
	cfg, err := loadConfig(cmd)
	if err != nil {
		return r, err
	}
	take := func() (err error) {
		r, err = takeBackup(cmd, dir)
		return err
	}
	stopped, _ := cmd.Flags().GetBool("offline")
	_, noBackup := backup.ReadManifest(dir)
	if stopped || noBackup != nil || !runas.OwnerOf(dir).IsRoot() {
		err = giveBackupDir(dir, cfg.DataDir, noBackup == nil)
	}
	if err != nil && !ownershipUnsupported(err) {
		return r, err
	}
	node := runas.OwnerOf(cfg.DataDir)
	asNode := os.Geteuid() != 0 || runas.OwnerOf(dir).UID == node.UID && node.CanRead(dir)
	switch {
	case asNode && stopped:
		err = asNodeUser(cfg.DataDir, take)
	case asNode:
		err = node.Do(take)
	case stopped && identity.Exists(cfg.DataDir):
		err = errors.Join(take(), giveNode(node, cfg.DataDir))
	default:
		err = take()
	}
	return r, err
}

// ownershipUnsupported reports whether err is how a FAT disk or a network share refuses root a
// change of ownership.
func ownershipUnsupported(err error) bool {
	return os.Geteuid() == 0 && (errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL))
}

// giveBackupDir makes the node's user the owner of dir, if a backup may be written there.
func giveBackupDir(dir, dataDir string, holdsBackup bool) error {
	node := runas.OwnerOf(dataDir)
	if os.Geteuid() != 0 || node.IsRoot() || !identity.Exists(dataDir) {
		return runas.Check(dir)
	}
	var err error
	if holdsBackup || repository.IsAt(dir) {
		if owner := runas.OwnerOf(dir); owner.UID != node.UID || !holdsBackup {
			err = owner.Do(func() error { return claimFolder(dir, dataDir) })
		}
	} else {
		err = backup.Claim(dir, "") // only checks that the directory holds nothing else
	}
	if err != nil {
		return err
	}
	return node.Give(dir)
}

// verifyAsOwner verifies a manual backup as its owner, because opening it writes to its index.
func verifyAsOwner(cmd *cobra.Command, dir string) (m backup.Manifest, err error) {
	owner := runas.OwnerOf(dir)
	if err := errors.Join(runas.Check(dir), owner.Give(dir)); err != nil && !ownershipUnsupported(err) {
		return m, err
	}
	if !owner.CanRead(dir) {
		return backup.Verify(cmd.Context(), dir)
	}
	err = owner.Do(func() (err error) {
		m, err = backup.Verify(cmd.Context(), dir)
		return err
	})
	return m, err
}

// giveAdoptedTarget lets the local node write to the backups that it takes over. On a new machine,
// the service user often has another ID than the one that wrote them.
func giveAdoptedTarget(cmd *cobra.Command, location string) error {
	cfg, err := loadConfig(cmd)
	if err != nil || !filepath.IsAbs(location) || !repository.IsAt(location) {
		return nil // the node is remote, or reports the problem itself
	}
	if node := runas.OwnerOf(cfg.DataDir); node.UID != runas.OwnerOf(location).UID {
		if err := node.Give(location); !ownershipUnsupported(err) { // then the node tests its access
			return err
		}
	}
	return nil
}
