// Package snooze returns snoozed emails to the inbox when they are due.
//
// Data flow: Snooze/add (package mail) moves emails to the folder with the special use \Snoozed, and
// stores their times in the account's Schedule in the same command. On the leader, a Waker finds the
// accounts that are due in an index. One command moves the due emails to the inbox, marks them as
// unread, and updates the schedule and the index. The command is refused if the schedule has changed
// or an email has moved, so an email returns once even if two nodes act as leader (ADR 0150).
//
// A time has no effect on an email that is not in the folder. It is kept until it is due, so an
// email that is moved back, for example by Undo, still returns.
//
// Format: two record tables.
//
//	jmap-snooze      of an account, key ""                    the Schedule as JSON
//	jmap-snooze-due  of the site, key time and account id    no value; both numbers are big-endian
//
// The index has the earliest time of each schedule, and at most one retry per account.
//
// Goroutines: Waker.Run blocks, and starts the watcher of task.OnLeader.
package snooze
