// Package invitations gives the mail page what package itip knows of a text/calendar part.
//
// Data flow: Invitation/parse reads a blob and tells of its event. Invitation/reply gives the text of an answer, which the client sends like any
// message. Nothing is stored, and there are no goroutines.
package invitations
