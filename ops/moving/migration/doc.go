// Package migration runs migrations from IMAP servers inside the cluster, so that they need no
// terminal (ADR 0151).
//
// Data flow: an administrator's request stores one job for each account, with its encrypted
// password, and puts the job into the queue. The leader takes a few jobs at a time, and runs each
// with packages moving and remote, as "quorumail import imap" does. It saves the progress every few
// seconds. One command stores the outcome and takes the job out of the queue.
//
// A job stays in the queue while it runs, so the next leader starts it again. Messages are known by
// their source, so none is copied twice. Each run has a random id. A leader saves nothing for a run
// that was stopped or replaced, and cancels it.
//
// Format: records of the site, keyed by the account's id in decimal. Kind "migration" is the job,
// "migration-queue" has the id of the run that is due, and "migration-problems" has the problems of
// the last run. All expire 90 days after their last change.
//
// Goroutines: on the leader, Run has one for each running job, and one more that saves its progress.
// Another deletes the jobs of removed accounts (sweep.go). Run waits for them all.
package migration
