// Package crash ends a node's process abruptly for a failover drill, so that it starts again
// however it was started.
//
// Data flow: Prepare chooses the method. If systemd confirms that it restarts this process, that is
// SIGKILL. Otherwise the process replaces itself with execve(2). The kernel then ends all threads,
// discards the memory and closes all files and sockets, and no code of the node runs, as with
// SIGKILL. The process id stays, so a parent, a container or a pid file notices nothing. An
// environment variable tells the new process to wait, so that the other nodes hold an election.
//
// Goroutines: none.
package crash
