package space

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/durable"
)

// measure describes this node's disks.
func (s *Service) measure() (admin.NodeSpace, error) {
	free, total, err := s.cfg.DiskSpace(s.cfg.DataDir)
	if err != nil {
		return admin.NodeSpace{}, err
	}
	n := admin.NodeSpace{Path: s.cfg.DataDir, TotalBytes: int64(total), FreeBytes: int64(free)}
	n.ThresholdBytes, n.Low = s.cfg.Replica.DiskThreshold()
	var ours int64
	err = walkFiles(s.cfg.DataDir, func(name string, bytes int64) {
		ours += bytes
		switch top, _, _ := strings.Cut(name, "/"); {
		case top == "blobs": // measured below, wherever it is
			ours -= bytes
		case top == "state":
			n.StateBytes += bytes
		case top == "raft":
			n.RaftLogBytes += bytes
		case top == "search":
			n.SearchIndexBytes += bytes
		case top == "backup-scratch":
			n.BackupScratchBytes += bytes
		case name == reserveFile:
			n.ReserveBytes += bytes
		default:
			n.OtherFilesBytes += bytes
		}
	})
	if err != nil {
		return n, err
	}
	files, err := measureBodies(identity.Bodies(s.cfg.DataDir))
	if err != nil {
		return n, err
	}
	bodies := s.cfg.Bodies()
	n.UncompactedBytes = min(bodies.GarbageBytes, files.segments)
	n.BodiesBytes = files.segments - n.UncompactedBytes
	if s.cfg.BodyDisk == "" {
		n.StateBytes += files.index
		n.OtherFilesBytes += files.other
		ours += files.segments + files.index + files.other
	} else if n.BodyDisk, err = s.measureBodyDisk(files); err != nil {
		return n, err
	}
	n.OutsideBytes = max(0, n.TotalBytes-n.FreeBytes-ours)
	n.FreeableBytes = bodies.ReclaimableBytes + s.oldLogBytes()
	return n, nil
}

// bodyFiles has the allocated bytes in the body directory.
type bodyFiles struct{ segments, index, other int64 }

func measureBodies(dir string) (f bodyFiles, err error) {
	err = walkFiles(dir, func(name string, bytes int64) {
		switch {
		case strings.HasPrefix(name, "seg-"):
			f.segments += bytes
		case strings.HasPrefix(name, "index/"):
			f.index += bytes
		default:
			f.other += bytes
		}
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return f, err
}

func (s *Service) measureBodyDisk(files bodyFiles) (*admin.BodyDiskSpace, error) {
	free, total, err := s.cfg.DiskSpace(s.cfg.BodyDisk)
	d := &admin.BodyDiskSpace{Path: s.cfg.BodyDisk, TotalBytes: int64(total), FreeBytes: int64(free), IndexBytes: files.index}
	d.OtherBytes = max(0, d.TotalBytes-d.FreeBytes-files.segments-files.index)
	return d, err
}

// walkFiles calls f with the relative name and the allocated bytes of each file below dir. It leaves
// out other file systems that are mounted there, and directories that it may not read, such as
// lost+found.
func walkFiles(dir string, f func(name string, bytes int64)) error {
	root, err := os.Stat(dir)
	if err != nil {
		return err
	}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission): // the stores remove files all the time
			return nil
		case err != nil:
			return err
		case info.IsDir() && deviceOf(info) != deviceOf(root):
			return fs.SkipDir
		case !info.IsDir():
			f(name, durable.AllocatedBytes(info))
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("measure %s: %w", dir, err)
	}
	return nil
}

func deviceOf(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Dev)
	}
	return 0
}

// oldLogBytes is the size of the Raft log's files except the newest, which truncation cannot remove.
func (s *Service) oldLogBytes() (sum int64) {
	var newest int64
	// The names sort by their first entry. A log that cannot be listed has nothing to free.
	_ = walkFiles(filepath.Join(s.cfg.DataDir, "raft"), func(name string, bytes int64) {
		if strings.HasSuffix(name, ".wal") {
			sum, newest = sum+newest, bytes
		}
	})
	return sum
}
