// Package sendapi lets applications send a message with one HTTP request. Package web has
// authenticated the request; docs/send-api.md describes it.
//
// # Data flow
//
//	body ─► spool, digest ─► key known? ─ yes ─► the stored response, or 422 if the digest differs
//	                            └─ no ─► compose (JSON only) ─► claim the key ─► smtpd.Server.Submit
//
// Submit applies every check of SMTP submission. Its Raft command stores the message together with
// the record of the idempotency key, on the condition that this record does not exist. That
// condition alone prevents duplicates. A refused request leaves no record of its key.
//
// Submit charges rate limits before it proposes. The claim makes concurrent retries on all nodes
// wait for the first request, so that only one is charged. A claim is advisory: its holder may have
// died, so a waiting request takes it over after a few seconds.
//
// Goroutines: none.
package sendapi
