package config

import "github.com/quorumail/quorumail/store"

const (
	// defaultMinFreeBytes is the default of limits.min_free_disk.
	defaultMinFreeBytes = 1 << 30
	// witnessMinFreeBytes replaces that default on a witness. It is room for the Raft log and for a
	// compaction of the state.
	witnessMinFreeBytes = 128 << 20
)

// ForRole returns the configuration that is in effect on a member with the given role. The role is
// part of the cluster's state and can change, so node.toml looks the same for all members.
//
// A witness and a replica have no listeners for clients. A witness also takes the smallest cache
// unless limits.cache names a size, and needs less free space by default.
func (c *Config) ForRole(role store.Role) *Config {
	if role == store.RoleStore {
		return c
	}
	out := *c
	out.Listeners = Listeners{Admin: c.Listeners.Admin, AdminSocket: c.Listeners.AdminSocket, Metrics: c.Listeners.Metrics}
	if role != store.RoleWitness {
		return &out
	}
	if c.Limits.Cache.Percent != 0 {
		out.Limits.Cache = Memory{SizeBytes: leastMemory}
	}
	if c.Limits.MinFreeDiskBytes == defaultMinFreeBytes {
		out.Limits.MinFreeDiskBytes = witnessMinFreeBytes
	}
	return &out
}

// ClientsOnly returns a configuration with only the listeners that ForRole turns off.
func (c *Config) ClientsOnly() *Config {
	out := &Config{Listeners: c.Listeners}
	out.Listeners.Admin, out.Listeners.AdminSocket, out.Listeners.Metrics = "", "", ""
	return out
}
