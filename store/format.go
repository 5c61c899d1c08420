package store

// FormatGuards is the command format that limits the storage outside the visible quota, binds
// waiting mail and rights to account ids, and records who placed a hold.
const FormatGuards = 9
