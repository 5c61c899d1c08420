// Package outside lets administrators manage the jobs that package pause has paused.
//
// Data flow: the state ─► the paused jobs ─► next steps, a health finding and "job.list".
// "job.resume" proposes one command for each job, and can be repeated.
//
// Goroutines: none.
package outside
