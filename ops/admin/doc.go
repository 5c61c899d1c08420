// Package admin carries an administrator's requests to a running node: a small JSON protocol over HTTP.
//
// Data flow: a client posts one JSON object to /v1/<method>; the node answers with one JSON value, or with {"error": …} and a status that tells
// whose fault it was. At the admin listener the caller shows the token of the data folder (mode 0600, made anew at each start), at the admin
// socket the kernel names him, and on the HTTPS port package authority finds him. All three ways end in Server.Answer, which holds the caller
// against the method's entry in the catalogue, has the call audited, and runs it. A method has two minutes, unless it is registered as long or
// has a stream. Nothing is durable here; each method's own package says what is when it answers.
//
// Translation: an error has its i18n.Message beside its English text (ErrorBody), and so has every
// field that is Translatable.
//
// Goroutines: those of net/http, ended by Serve's context.
package admin
