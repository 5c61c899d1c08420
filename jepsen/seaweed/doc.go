// Package seaweed runs SeaweedFS, a distributed S3 store, for the tests of the object-store tier.
//
// The servers listen on free ports of 127.0.0.1, require an access key for S3, and send no telemetry.
// They end with the process that started them.
//
// Goroutines: one per server process, which ends with that process.
package seaweed
