// Package bodywait bounds the time that readers wait for message bodies that are unavailable.
//
// A body that is not on this node comes from a peer or from the object store, and opening it can
// take many seconds to fail. A job over thousands of messages must not wait that long for each.
//
// The package relies on one property of replica.OpenBody: with a context that has ended, it opens
// a body that is on this node, and fails at once for any other. Local uses this to read only local
// bodies. A Budget switches to Local for a while after slow failures, so that new mail, which is
// always on the nodes, stays readable.
//
// It starts no goroutines and stores nothing.
package bodywait
