package runas

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// User identifies the owner of files. The zero value is root.
type User struct{ UID, GID int }

// Lookup returns the user with the given name, and that user's primary group.
func Lookup(name string) (User, error) {
	account, err := user.Lookup(name)
	if err != nil {
		return User{}, err
	}
	uid, uidErr := strconv.Atoi(account.Uid)
	gid, gidErr := strconv.Atoi(account.Gid)
	return User{uid, gid}, errors.Join(uidErr, gidErr)
}

// OwnerOf returns the owner of path or, if it does not exist, of its nearest existing parent. A
// path that reaches root's files through another user's symbolic link counts as that user's.
func OwnerOf(path string) User {
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	for found := false; ; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && !found {
			if found = true; uidOf(info) != 0 {
				return ownerOf(info)
			}
		}
		if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 && uidOf(info) != 0 {
			return ownerOf(info)
		}
		if path == filepath.Dir(path) {
			return User{}
		}
	}
}

func uidOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// ownerOf prefers the user's primary group to root's, which "chown USER" leaves in place.
func ownerOf(info fs.FileInfo) User {
	u := User{uidOf(info), int(info.Sys().(*syscall.Stat_t).Gid)}
	if account, err := user.LookupId(strconv.Itoa(u.UID)); err == nil && u.GID == 0 {
		u.GID, _ = strconv.Atoi(account.Gid)
	}
	return u
}

// IsRoot reports whether u is the superuser.
func (u User) IsRoot() bool { return u.UID == 0 }

// String returns the user's name, or the ID if there is no name.
func (u User) String() string {
	if account, err := user.LookupId(strconv.Itoa(u.UID)); err == nil {
		return account.Username
	}
	return strconv.Itoa(u.UID)
}

// Do calls f as the user, and then becomes root again.
func (u User) Do(f func() error) (err error) {
	if os.Geteuid() != 0 || u.IsRoot() {
		return f()
	}
	gid := os.Getegid()
	groups, err := os.Getgroups()
	if err != nil {
		return err
	}
	defer func() {
		if failed := errors.Join(syscall.Seteuid(0), syscall.Setegid(gid), setGroups(groups)); failed != nil {
			err = errors.Join(err, fmt.Errorf("switch back to root: %w", failed))
		}
	}()
	if err := errors.Join(setGroups(u.groups()), syscall.Setegid(u.GID), syscall.Seteuid(u.UID)); err != nil {
		return fmt.Errorf("switch to the user %s: %w", u, err)
	}
	keepReadAccess()
	if err = f(); errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w (the command accesses these files as the user %s)", err, u)
	}
	return err
}

// CanRead reports whether Do may open dir and its entries. Root's right to read does not help on a
// network share, and is missing in most containers. Errors other than a refusal are left to the caller.
func (u User) CanRead(dir string) bool {
	return !errors.Is(u.Do(func() error {
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			if ofFileSystem(e.Name()) || !e.IsDir() && !e.Type().IsRegular() {
				continue
			}
			f, err := os.Open(filepath.Join(dir, e.Name()))
			if err != nil {
				return err
			}
			_ = f.Close() // it was not written
		}
		return err
	}), fs.ErrPermission)
}

func (u User) groups() []int {
	groups := []int{u.GID}
	if account, err := user.LookupId(strconv.Itoa(u.UID)); err == nil {
		ids, _ := account.GroupIds() // without them, the user only has fewer rights
		for _, id := range ids {
			if gid, err := strconv.Atoi(id); err == nil {
				groups = append(groups, gid)
			}
		}
	}
	return groups
}

// setGroups tolerates a user namespace that forbids the call (user_namespaces(7)).
func setGroups(groups []int) error {
	if err := syscall.Setgroups(groups); !errors.Is(err, syscall.EPERM) {
		return err
	}
	return nil
}
