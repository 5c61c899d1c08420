// Package status reports the state and the health findings of one node.
//
// Data flow: it reads the node's components and answers the admin method "status", the metrics
// listener, systemd, and the other nodes' health surveys (package survey). It stores nothing.
// On a witness it also estimates the recent rate of mail from the state (mailrate.go).
//
// Goroutines: none.
package status
