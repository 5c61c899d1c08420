// Package linklocal keeps connections to a server that an administrator names away from link-local
// addresses, at which hosting providers serve a machine's credentials. Private networks are allowed,
// because a site's own servers are there.
package linklocal
