// Package input reads the addresses, sizes and dates that people type, paste or export.
//
// Every flag, setting, file and form field uses these readers, so that a spelling means the same
// everywhere. Text with two possible meanings is refused. Package listfile reads whole files of
// addresses with them. The grammars of protocols and of stored data are not here: they are strict,
// and must not change when a spelling is added.
//
// The web UI has readers for the fields that cannot wait for the server. They are tested against
// the same examples, in testdata/examples.json.
//
// Goroutines: none.
package input
