// Package archiveadmin serves the admin methods of the mail archive and of the auditor role, and
// runs the archive's daily jobs. store/state writes the entries, in the command that accepts a message.
//
// # Data flow
//
//	archive.sign, the daily job      ─► a signed head ─► a record, and a message to archive.send_head_to
//	archive.verify                   ─► entries, bodies and signed heads ─► archive.Report
//	archive.search, read, download   ─► mailsearch
//	archive.export                   ─► mailsearch ─► archive.Writer ─► the client
//	archive.keep, the daily job      ─► EraseArchive
//
// The daily head, the record of its day and the message that carries it are one command, so a
// change of leader neither repeats nor skips the message. Expiry can be repeated at any point.
// The signing key is encrypted by ops/seal. The admin server audits a method before it runs.
//
// # Goroutines
//
// None. The leader calls RunJobs periodically, and every node calls UpdateMetrics.
package archiveadmin
