package space

import (
	"errors"

	"github.com/quorumail/quorumail/ops/health"
)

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
