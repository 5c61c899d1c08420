// Package listfile reads and writes lists of accounts and aliases: CSV, Excel workbooks, the user
// exports of other mail systems, Dovecot's passwd-file, aliases(5) and Postfix's virtual(5).
//
// # Data flow
//
// A file is decoded to text (decode.go) or opened as a workbook (xlsx.go). CSV, sheets, JSON and
// the output of Zimbra's zmprov all become a table. The meaning of each column is chosen from its
// heading (headings.go) and its cells (columns.go), or from the cells alone (guess.go). Each row
// becomes an Account or an Alias with its line number.
//
// An entry that cannot be read carries its error, and the others go on. An error of the whole file
// wraps store.ErrInvalid. What was read with doubt, or was left out, is recorded in Remarks.
// Addresses stay as they were written. No message quotes a cell, because in a row that has slipped
// any cell may be a password.
//
// A plain list of addresses (members.go) is read completely or not at all.
//
// What is written (write.go) is read back the same, and holds no formula for a spreadsheet.
//
// # Goroutines
//
// None.
package listfile
