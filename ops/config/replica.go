package config

// ReplicaBandwidth limits the traffic to each off-site replica.
var ReplicaBandwidth = intSetting("replica.bandwidth_mbit", 0, 0, 100_000,
	"Maximum rate in Mbit/s at which each off-site replica receives the log, snapshots and message bodies. 0 means no limit.")

// ReplicaBytesPerSecond returns ReplicaBandwidth in bytes per second.
func ReplicaBytesPerSecond(l Lookup) int64 { return int64(ReplicaBandwidth.From(l)) * 1_000_000 / 8 }
