//go:build !broken

package main

// buildFlags give the server the build tags of this test.
var buildFlags []string
