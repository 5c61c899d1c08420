// Package labels stores the names and colours that webmail shows for IMAP keywords.
//
// Data flow: Label/get and Label/set, in the vendor capability, read and write a records.Table. A
// change is durable on a quorum before it is answered. A label is applied by setting its keyword with
// Email/set or IMAP, so renaming or destroying a label changes no message.
//
// Goroutines: none.
package labels
