package config

import "time"

// The settings of drains and upgrades.
var (
	ClusterDrainNotice = durationSetting("cluster.drain_notice", 6*time.Second, 0, time.Minute,
		"How long a node that is draining or stopping keeps accepting clients after /readyz starts to fail, so that load balancers can react. "+
			"There is no delay if nothing polls /readyz and the cluster serves no DNS zone.")
	ClusterFinishUpgradeAfter = durationSetting("cluster.finish_upgrade_after", 0, 0, 30*day,
		"Finish a rolling upgrade automatically after every node has run the new version for this long. Rollback is then no longer possible. "+
			"0 waits for \"quorumail upgrade finish\".")
)
