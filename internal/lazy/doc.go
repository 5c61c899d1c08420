// Package lazy defers work that would otherwise slow down every start of the program.
//
// The one binary is also the administration tool, sendmail and the worker that extracts text from
// attachments, so it starts often. A package-level variable is computed at each start, whether or
// not the command needs it.
package lazy
