// Package bench measures a running mail server from outside. It sends messages by SMTP to some
// nodes, waits until each is visible by IMAP on others, and reports rates, latencies and resource
// use. It works the same way with other mail servers.
//
// # Messages
//
// By default, Run generates seeded, distinct text messages of one size, which zstd compresses 1.3 to
// 1.6 times. [Mix] generates realistic mail with HTML and attachments, and [Attachment] a single large
// file. Tests of any package may use these two. [Series] supplies the mix for a long run, and
// [Document] a Word file. [Stored] is such mail as it lies in a folder, with
// threads; package bigstore fills a node with it.
//
// # Data flow
//
// Each client sends one message after the other, over one connection or a new one for each message.
// For each account, a watcher idles on another node and counts or fetches the new messages. When
// everything is sent, it polls for the rest. A message is delivered when its 250 has arrived and the
// watcher's mailbox has grown accordingly. RunRemote sends to a remote server instead, and waits
// until that server has counted all messages.
//
// The caller supplies the resource use: nodes report their own, and ProcessesSpent reads /proc.
//
// # Goroutines
//
// One per client and one per account. All have ended when Run or RunRemote returns.
package bench
