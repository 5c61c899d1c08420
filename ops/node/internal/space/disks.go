package space

import (
	"cmp"
	"context"
	"errors"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

// BodyDisk describes the file system that holds a store node's message bodies. It is the data
// directory's unless the bodies have a disk of their own.
type BodyDisk struct {
	ID    cluster.ServerID `json:"-"`
	Name  string           `json:"-"`
	Error string           `json:"-"` // why the sizes are unknown

	TotalBytes       int64 `json:"total_bytes"`
	FreeBytes        int64 `json:"free_bytes"`
	ReclaimableBytes int64 `json:"reclaimable_bytes"` // deleted bodies that compaction can free
}

// BodyDisks asks all store nodes for their BodyDisk, and returns them in the order of their names. It
// reads no state and walks no directory. It waits up to 15 seconds for a member that does not respond.
func (s *Service) BodyDisks(ctx context.Context) (disks []BodyDisk) {
	for _, a := range askAll[BodyDisk](ctx, s, methodBodyDisk, measureTimeout) {
		if a.role == store.RoleStore {
			a.result.ID, a.result.Name, a.result.Error = a.id, a.name, a.failure
			disks = append(disks, a.result)
		}
	}
	return disks
}

func (s *Service) bodyDisk(context.Context) (BodyDisk, error) {
	free, total, err := s.cfg.DiskSpace(cmp.Or(s.cfg.BodyDisk, s.cfg.DataDir))
	return BodyDisk{TotalBytes: int64(total), FreeBytes: int64(free), ReclaimableBytes: s.cfg.Bodies().ReclaimableBytes}, err
}

// Disks describes this node's disks with their forecasts. bodies is nil if the bodies are on the data
// directory's disk. A disk that cannot be measured has only its path.
func (s *Service) Disks() (data health.Disk, bodies *health.Disk, err error) {
	threshold, low := s.cfg.Replica.DiskThreshold()
	describe := func(path, series string) health.Disk {
		free, total, failed := s.cfg.DiskSpace(path)
		d := health.Disk{Path: path, TotalBytes: int64(total), FreeBytes: int64(free), ReserveBytes: threshold, Full: low}
		if err = errors.Join(err, failed); failed == nil {
			s.history.forecast(series, &d)
		}
		return d
	}
	if s.cfg.BodyDisk == "" {
		data = describe(s.cfg.DataDir, seriesShared)
		return data, nil, err
	}
	data, other := describe(s.cfg.DataDir, seriesData), describe(s.cfg.BodyDisk, seriesBodies)
	// The replica knows only that one of the disks is low.
	data.Full = low && (data.FreeBytes < threshold || data.FreeBytes <= other.FreeBytes)
	other.Full = low && (other.FreeBytes < threshold || other.FreeBytes < data.FreeBytes)
	return data, &other, err
}
