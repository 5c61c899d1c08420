// Package mdn reads and writes message disposition notifications (RFC 8098), known as read receipts.
//
// Data flow: ParseRequest finds whom a message asks to notify, Notification.Compose writes the answer,
// and Parse reads one. The caller obtains the user's consent, and sends at most one notification for
// a message.
//
// Goroutines: none.
package mdn
