// Package sieve says what a person's rules want done with a message: the language Sieve (RFC 5228) with its extensions.
//
// Data flow: Compile checks a script. Run takes scripts, a message, its envelope and the time, asks a Host what it cannot know, and returns a list of
// actions. It does none of them and keeps nothing: whoever delivers makes them a part of the command that delivers. There is no clock in here, and limits
// count work, never time, so the same input gives the same result on every node.
//
// go-sieve reads the grammar (parse.go; ADR 0099 says why no more). Each command and test is a definition, listed in language.go, by which compile.go
// checks it and run.go runs it.
//
// Goroutines: none. A Script does not change and may run in many goroutines at once; a Message is for one at a time.
package sieve
