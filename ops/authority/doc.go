// Package authority decides who is an administrator, and of what.
//
// Data flow: a request comes from the HTTPS port with a browser's cookie or a token. Behind the read barrier, so that what was taken away at one
// node is gone at all, it becomes an admin.Caller, whom package admin holds against the catalogue. What the catalogue cannot say is here too:
// which accounts a caller must not take over, and what of requests and answers is another domain's (ADR 0110).
//
// follow.go follows the edges that features declare (package reach), from everything that the caller may not read. protect.go refuses a change
// by which the caller would gain an address that they lead to, and narrow.go lets through the changes that only remove access.
//
// The helpdesk role may call only the methods that are marked admin.Method.Helpdesk, and cannot change
// an account that has a role. A scope includes the alias domains of its domains (aliasdomains.go).
//
// The auditor role (auditors.go) is separate from the others: an account can have it besides one of
// them, and no other role, admin token or local caller implies it. It has its own tokens.
//
// A role is a memo of its account and ends with it. A token is a memo of the site, with the SHA-256 of its secret. Both are durable on a majority
// when their method answers.
//
// There are no goroutines.
package authority
