// Package push tells devices that are not connected of news, through their push service (RFC 8620 §7.2, RFC 9749).
//
// Data flow: a subscription is a replicated record. The node that takes it sends the verification. From then on whichever node leads sends the states
// of the account's types as they change, and never any content. Nothing of the sending is kept: a new leader begins with all states, so news may come
// twice and are not lost. A subscription ends when it expires, with the login that made it, and when its service says that it is gone.
//
// A subscription to the one type InboxDelivery, as webmail creates, gets a message only for new unread mail in the inbox (ADR 0148).
//
// A subscription that names the type CalendarAlert also gets the reminders that are passed to Pusher.Alert. They have the event's title only if
// they are encrypted.
//
// Goroutines: Run has one for each verified subscription, and another if it gets reminders, while this node leads, and waits for them.
package push
