// Package supervisor reports the node's state to systemd (sd_notify(3)). Without systemd it does
// nothing.
//
// Data flow: READY=1 is sent when the client ports are open. It is also sent by a node that cannot
// open them without help: one that is drained, or that has waited in vain for a quorum. Otherwise
// "systemctl start" of the first of three stopped nodes would never return. STATUS= always says
// whether the node serves. The watchdog concerns only this process: restarting a node that lacks a
// quorum would not help, and the other nodes need its vote.
//
// Goroutines: one, from Start until Close or the end of the context.
package supervisor
