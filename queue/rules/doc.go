// Package rules runs people's own rules on the mail that is delivered to them.
//
// # Data flow
//
//	message, account ─► the site's and the account's scripts ─► actions ─► what of them may be done ─► storepb.Ruling
//
// Only the claims of budget.go are durable here. The caller puts the ruling into the command that delivers the message; folders, flags, forwards, notices and the memos of who
// was answered come about with that command, or not at all. So rules may run any number of times for one message. The bodies of notices and of edited
// copies are stored beforehand, as any body is, and collected if no command names them.
//
// [Sorter.Sort] rules on a message before its 250. Whom that does not reach in time, and all mail that comes another way, waits in the queue "local", which
// calls [Sorter.Rule]. store/state/ruling.go says when a ruling holds.
//
// # Files
//
// sorter.go and trial.go are the ways in; run.go runs the scripts; ruling.go goes through their actions, for which there are file.go, forward.go,
// vacation.go and notice.go; audience.go finds and authorises their recipients;
// automatic.go tells what no person wrote; loop.go stops forwarding loops; policy.go asks the site's policy and the scanners;
// budget.go limits the copies of one message; failure.go tells the owner of a
// rule that fails, and unsent.go of mail that did not leave.
//
// # Goroutines
//
// Sort starts a few for a message with several recipients, and waits for them.
package rules
