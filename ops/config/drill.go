package config

import "time"

// The bounds of drill.timeout.
const (
	MinDrillTimeout = time.Second
	MaxDrillTimeout = 10 * time.Minute
)

// The settings of failover drills.
var (
	DrillSchedule = newSetting("drill.schedule", "schedule", Schedule{text: "off"}, noRange,
		"When to run a failover drill, which ends the leader's process, in site.time_zone: \"sun 04:00\", \"every 30d\" or \"off\". Choose a time when no backup runs.",
		ParseSchedule, func(Schedule) error { return nil }, Schedule.String)
	DrillRestore = boolSetting("drill.restore", false,
		"Whether scheduled drills also restore a sample from the newest backup and compare it with the live data.")
	DrillTimeout = durationSetting("drill.timeout", 2*time.Minute, MinDrillTimeout, MaxDrillTimeout,
		"How long the node that a drill stops may take to serve again before the drill fails.")
)

func drillSettings() []Setting {
	return []Setting{DrillSchedule.Setting, DrillRestore.Setting, DrillTimeout.Setting}
}
