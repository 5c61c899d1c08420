package health

import (
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The values of Disk.Forecast.
const (
	ForecastUnknown = "unknown" // there is too little history
	ForecastStable  = "stable"  // the disk is not filling
	ForecastGrowing = "growing"
)

const (
	// diskDays is the time to buy and fit a disk.
	diskDays = 14
	// ampleBytes is enough room however small a share of the disk it is, unless it goes fast.
	ampleBytes = 20 << 30
)

// Disks returns the data directory's disk, and then the body disk if there is one.
func (v Vitals) Disks() []Disk {
	if v.BodyDisk == nil {
		return []Disk{v.Disk}
	}
	return []Disk{v.Disk, *v.BodyDisk}
}

// FullestDisk returns the disk with the least free space, which decides whether the node accepts mail.
func (v Vitals) FullestDisk() Disk {
	if v.BodyDisk != nil && v.BodyDisk.FreeBytes < v.Disk.FreeBytes {
		return *v.BodyDisk
	}
	return v.Disk
}

func (n Node) diskFull() bool { return n.Vitals != nil && n.Vitals.FullestDisk().Full }

func makeRoom(d Disk) i18n.Message {
	return i18n.New("health.disk-remedy", "run `quorumail space` to see what uses the space, and `quorumail space --free` to free it; deleted mail takes space until you run `quorumail undelete ADDRESS --purge`; or enlarge the disk (`df -h %s`)", d.Path)
}

func wholeMiB(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }

func (n Node) diskFilling() []Finding {
	if n.Vitals == nil {
		return nil
	}
	d := n.Vitals.Disk
	out := filling(d, n.Name, i18n.New("health.disk-filling", "the disk of %s is filling up: %s of %s free", n.Name, Size(d.FreeBytes), Size(d.TotalBytes)))
	if b := n.Vitals.BodyDisk; b != nil {
		problem := i18n.New("health.body-disk-filling", "the body disk of %s is filling up: %s of %s free", n.Name, Size(b.FreeBytes), Size(b.TotalBytes))
		out = append(out, filling(*b, n.Name+"/bodies", problem)...)
	}
	return out
}

// filling reports a disk that has little room or will be full soon.
func filling(d Disk, subject string, problem i18n.Message) []Finding {
	switch left, known := d.DaysLeft(); {
	case d.Full || d.TotalBytes == 0:
		return nil
	case known && left < diskDays:
		problem = i18n.New("health.disk-days-left", "%s, enough for less than %s", problem, days(left+1))
	case d.FreeBytes-d.ReserveBytes >= min(d.TotalBytes/10, ampleBytes):
		return nil
	}
	return []Finding{NewFinding(Warning, "disk.filling", subject, problem, makeRoom(d))}
}
