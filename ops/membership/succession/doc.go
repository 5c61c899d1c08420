// Package succession stops the members of a cluster that "quorumail recover" or "quorumail promote"
// has replaced.
//
// Lost nodes that return can form a quorum among themselves. Mail that they accept would never
// reach the users, who now use the recovered cluster.
//
// # Data flow
//
// A recovery keeps the node's former certificate and the list of members (Former). The recovered
// node (Successor) uses that certificate only to tell former members over mutual TLS
// that the node they know was recovered. A Member asks all other members before it serves, and then
// those that it cannot reach. When it believes the claim, it stores a Notice and stops serving. It
// passes the Notice on to the other members. The successor, and no other node, may then open a
// connection on which the member serves its mail (FormerMember.Dial).
//
// # Rehearsals
//
// A recovered copy of a disk has the same certificate as a real successor. A member therefore
// believes a claim only if both of these hold:
//
//   - The successor answers at the address that the member has for the original node, or an
//     administrator has confirmed the recovery on the successor (Successor.Confirm).
//   - The original node does not answer. If it answers later, the member resumes service.
//
// A removed node is not believed. A restored backup has no node certificate, so it makes no claim.
//
// # Files
//
//	former.json      on a recovered node: its former identities, including their private keys
//	superseded.json  on a former member: the Notice
//
// Neither is replicated, so they need no data format and are in no backup.
//
// # Goroutines
//
// Each round of questions starts one goroutine per address, and waits for them.
package succession
