package config

import "time"

// The settings of the object-store tier. They have no effect until "quorumail tier set".
var (
	TierAge = durationSetting("tier.age", 90*day, time.Second, 3650*day,
		"How long after its arrival or import a message body moves to the object store.")
	TierHighWater = intSetting("tier.high_water", 80, 1, 100,
		"Disk usage of a store node, in percent, above which the oldest bodies move to the object store before tier.age. 100 turns this off.")
	TierRate = sizeSetting("tier.rate", 64<<20, 0, 8<<30,
		"Maximum amount of data per second that a node moves to or from the object store in the background. 0 means no limit.")
)
