// Package dkim makes and verifies the signatures of domains: DKIM (RFC 6376, RFC 8463) and ARC (RFC 8617).
//
// # Data flow
//
//	keys of the sender's domain ─┐
//	the message, as it is sent ──┴─► Signer.Sign ─► DKIM-Signature fields, to be put on top of it
//	a key ─► Key.Record ─► the TXT record of its public half
//	a message that came ─► NewMessage ─► Verify, VerifyChain, with keys from the DNS ─► results
//	a message that is passed on ─► ReadMessage ─► Signer.Seal ─► an ARC set, to be put on top of it
//
// The message must be signed in the form in which it leaves: after fields were added and content was converted. Our own Return-Path field at
// its top, which is dropped before sending, is passed over. Trace fields (Received and the like) are never signed, for every server adds some.
//
// The body is read once for all keys, and memory is bounded: the header is held (MaxHeaderBytes), the body is not. Nothing here is durable;
// keys are bytes that the caller keeps, encrypted.
//
// # What is signed, and why
//
//   - relaxed/relaxed: servers on the way fold fields and trim lines.
//   - No l= (RFC 6376 §8.2: text could be added below) and no x=: mail may wait for days on its way, and a key is revoked in the DNS.
//   - Fields that change what a reader sees or where his answer goes are listed once more than they are there, so that a second one cannot be
//     added (RFC 6376 §8.15): see overSigned.
//   - An rsa-2048 and an ed25519 signature side by side: some verifiers know only the first, and pass over the second.
//
// Signing, verification and ARC share one implementation of the canonical forms. The body is hashed
// once for each form, however many signatures use it. Tests compare the signatures with those of
// github.com/emersion/go-msgauth, byte for byte, and verify them with dkimpy.
//
// # Goroutines
//
// Verify starts one for each signature but one, and waits for them.
package dkim
