package directory

// loginName returns the canonical name under which a login is looked up and counted.
func (d *Directory) loginName(user string) string { return canonicalUser(user) }
