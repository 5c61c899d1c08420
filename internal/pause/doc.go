// Package pause keeps a copy of a cluster from doing the original's work in the outside world. A
// restored, recovered or promoted cluster may be a test that runs beside the original.
//
// Data flow: before the new cluster's first node can start, Inherited writes one record for each
// job that has work. The job waits until an administrator deletes that record with Job.Resume. So
// a running cluster never pauses a job, and an upgrade pauses nothing.
//
// Goroutines: none.
package pause
