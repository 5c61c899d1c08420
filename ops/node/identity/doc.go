// Package identity says who a node is, and by what its cluster knows it: the files node.json, node.crt, node.key and ca.pem of its data folder, and a mark in
// each of the folders that belong together.
//
// Data flow: whoever founds a cluster makes an identity and an authority (Found); whoever joins makes an identity, and gets its certificate from a
// member. node.json is written last: with it the node exists. Each start is counted there before the node does anything else.
//
// The message bodies may be on another disk. "blobs" is then a symbolic link, and the mark behind it
// shows whether the right disk is mounted (bodies.go). The file "last-start" beside the mark tells the
// bodies in use from a copy that a move has left behind (outdated.go).
package identity
